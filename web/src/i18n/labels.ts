// Strings that several on-demand modules share. Unlike the catalogue of the dialogs, this one is small enough for any of them.

import { translated } from ".";
import labels from "./generated/labels";

export const tlabel = translated(labels);
