import { Component, type ReactNode } from "react";
import { useUi } from "./context.js";

function Failure({ retry }: { retry(): void }) {
  const { t } = useUi();
  return (
    <p className="empty" role="alert">
      {t.errors.internal}
      <button type="button" className="button" onClick={retry}>
        {t.retry}
      </button>
    </p>
  );
}

/** Keeps a rendering error from unmounting the host application. The error still reaches the window's `error` listeners. */
export class Boundary extends Component<{ children: ReactNode }, { hasFailed: boolean }> {
  override state = { hasFailed: false };

  override componentDidCatch(error: unknown): void {
    globalThis.reportError?.(error);
  }

  override render() {
    return this.state.hasFailed ? <Failure retry={() => this.setState({ hasFailed: false })} /> : this.props.children;
  }
}

// As a static member, this would need `override` with Preact's types, which React's types forbid.
Object.assign(Boundary, { getDerivedStateFromError: () => ({ hasFailed: true }) });
