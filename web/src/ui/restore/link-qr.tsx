// Adds a QR code and its scanner to device linking.

import { Icon } from "#react/shared/icons";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { canScan, Code, Scanner } from "../shared/qr";

/** Distinguishes a link code from other QR codes. */
const PREFIX = "messenger-link:";

export function LinkQr({ code }: { code: string }): JSX.Element {
  return <Code text={PREFIX + code.replace(/\D/g, "")} label={td().linkCode} />;
}

export function LinkScanner({ onCode }: { onCode(code: string): void }): JSX.Element | null {
  const [isScanning, setScanning] = useState(false);
  if (!canScan()) return null;
  const accept = (text: string): void => {
    onCode(text.slice(PREFIX.length));
    setScanning(false);
  };
  return (
    <>
      {isScanning && (
        <div class="safety">
          <Scanner prefix={PREFIX} onResult={accept} />
        </div>
      )}
      <button type="button" class="button" onClick={() => setScanning(!isScanning)}>
        <Icon name="eye" size={18} />
        {isScanning ? t().cancel : td().scanLink}
      </button>
    </>
  );
}
