// A message's card, whose code is loaded on demand.

import type { ReactElement } from "react";
import type { CardProps } from "../cards/card.js";
import { cardsChunk } from "../chunks.js";
import { useLazy } from "../shared/lazy.js";

/** `children` is the fallback text, which is displayed if there is no card or its code cannot be loaded. */
export function CardOrText({
  card,
  children,
  ...props
}: Omit<CardProps, "card"> & { card: CardProps["card"] | undefined; children: ReactElement }): ReactElement | null {
  const cards = useLazy(cardsChunk, card !== undefined);
  if (card === undefined || cards === null) return children;
  return cards ? <cards.Card card={card} {...props} /> : null;
}
