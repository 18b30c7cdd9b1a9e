// The mark: two that talk, in one balloon.

import type { JSX } from "preact";

export function Logo({ size }: { size: number }): JSX.Element {
  return (
    <svg class="logo" width={size} height={size} viewBox="0 0 32 32" aria-hidden="true">
      <path class="ground" d="M16 3a13 13 0 1 1-6.6 24.2L3 29l1.8-6.4A13 13 0 0 1 16 3z" />
      <path class="line" d="M10.5 13.5h11M10.5 18.5h7" />
    </svg>
  );
}
