// Displays a component of `ui/pages.ts` once that module is loaded.

import type { JSX } from "preact";
import { useLoaded } from "./loaded";

export function OnDemand({ draw }: { draw(pages: typeof import("../pages")): JSX.Element }): JSX.Element | null {
  const pages = useLoaded(() => import("../pages"));
  return pages && draw(pages);
}
