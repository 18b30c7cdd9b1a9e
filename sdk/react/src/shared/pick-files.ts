// Lets somebody choose files of their device.

/** Held while it is open: some browsers forget one that nobody has. */
let picker: HTMLInputElement | null = null;

interface Asked {
  /** Types, as `image/*`; all where it is empty. */
  accept: string;
  multiple?: boolean;
  /** Which camera a phone opens instead. */
  capture?: string | undefined;
}

export function pickFiles({ accept, multiple = false, capture }: Asked, take: (files: File[]) => void): void {
  const input = document.createElement("input");
  picker = input;
  input.type = "file";
  input.multiple = multiple;
  input.accept = accept;
  if (capture !== undefined) input.setAttribute("capture", capture);
  input.onchange = () => {
    if (picker === input) picker = null;
    take([...(input.files ?? [])]);
  };
  input.click();
}
