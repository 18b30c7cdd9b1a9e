// Pictures in the sizes in which they are sent and kept.

/** Pixels of the longer side. */
const PHOTO = 2560;
const THUMBNAIL = 640;
/** Preview pictures, from the best one on: the first that is small enough is taken. */
const PREVIEWS = [[20, 0.6], [16, 0.5], [12, 0.4], [8, 0.3]] as const;
const PREVIEW_MAX = 1024;
const PNG_MAX = 1_000_000;
/** Pictures that may be seen through. */
const CLEAR = /^image\/(?:png|webp|gif|avif|svg\+xml)$/;

export const isClear = (type: string): boolean => CLEAR.test(type);

export type Source = HTMLImageElement | HTMLVideoElement | HTMLCanvasElement;

function sides(source: Source): { width: number; height: number } {
  if (source instanceof HTMLVideoElement) return { width: source.videoWidth, height: source.videoHeight };
  if (source instanceof HTMLImageElement) return { width: source.naturalWidth, height: source.naturalHeight };
  return source;
}

function scaled(source: Source, longest: number, isSquare = false): HTMLCanvasElement {
  const { width, height } = sides(source);
  const [wide, high] = isSquare ? [Math.min(width, height), Math.min(width, height)] : [width, height];
  const factor = Math.min(1, longest / Math.max(wide, high));
  const canvas = document.createElement("canvas");
  canvas.width = Math.max(1, Math.round(wide * factor));
  canvas.height = Math.max(1, Math.round(high * factor));
  const context = canvas.getContext("2d");
  if (context === null) throw new Error("canvas is not available");
  context.imageSmoothingQuality = "high";
  context.drawImage(source, (width - wide) / 2, (height - high) / 2, wide, high, 0, 0, canvas.width, canvas.height);
  return canvas;
}

function encoded(canvas: HTMLCanvasElement, type: string, quality: number): Promise<Blob> {
  return new Promise((resolve, reject) => canvas.toBlob((blob) => (blob === null ? reject(new Error("the image is too large")) : resolve(blob)), type, quality));
}

/** As JPEG, or as WebP if it may be seen through. */
async function picture(canvas: HTMLCanvasElement, isClear: boolean, quality: number): Promise<Blob> {
  if (!isClear) return encoded(canvas, "image/jpeg", quality);
  const blob = await encoded(canvas, "image/webp", quality);
  // Browsers that can't write WebP give PNG, which is right for drawings and far too large for photos.
  if (blob.type === "image/webp" || blob.size <= PNG_MAX) return blob;
  const context = canvas.getContext("2d") as CanvasRenderingContext2D;
  context.globalCompositeOperation = "destination-over";
  context.fillStyle = "#fff";
  context.fillRect(0, 0, canvas.width, canvas.height);
  return encoded(canvas, "image/jpeg", quality);
}

/** Opens a picture for as long as it is used. Fails if it is none, or has more pixels than may be. */
export async function withImage<T>(blob: Blob, use: (image: HTMLImageElement) => Promise<T>, pixelsMax = Infinity): Promise<T> {
  const url = URL.createObjectURL(blob);
  try {
    const image = new Image();
    await new Promise<void>((resolve, reject) => {
      image.onload = () => resolve();
      image.onerror = () => reject(new Error("the file is not an image"));
      image.src = url;
    });
    if (image.naturalWidth * image.naturalHeight > pixelsMax) throw new Error("the image is too large");
    await image.decode();
    return await use(image);
  } finally {
    URL.revokeObjectURL(url);
  }
}

/** The middle of a picture, as wide as it is high, of so many pixels a side at most. */
export function square(source: Source, isClear: boolean, longest: number): Promise<Blob> {
  return picture(scaled(source, longest, true), isClear, 0.85);
}

export interface Photo {
  blob: Blob;
  width: number;
  height: number;
}

/** Drawn anew: what a camera wrote beside the picture stays behind, the place first of all. */
export async function photo(source: Source, isClear: boolean): Promise<Photo> {
  const canvas = scaled(source, PHOTO);
  const blob = await picture(canvas, isClear, isClear ? 0.9 : 0.85);
  return { blob, width: canvas.width, height: canvas.height };
}

export interface Small {
  preview: string | null;
  /** None where the picture itself is as small. */
  thumbnail: Blob | null;
}

export async function small(source: Source, isClear: boolean, always = false): Promise<Small> {
  const { width, height } = sides(source);
  const thumbnail = scaled(source, THUMBNAIL);
  return {
    preview: await preview(thumbnail),
    thumbnail: always || Math.max(width, height) > THUMBNAIL ? await picture(thumbnail, isClear, 0.8) : null,
  };
}

async function preview(source: HTMLCanvasElement): Promise<string | null> {
  for (const [longest, quality] of PREVIEWS) {
    const canvas = scaled(source, longest);
    const kinds = await Promise.all([encoded(canvas, "image/webp", quality), encoded(canvas, "image/jpeg", quality)]);
    const [best] = kinds.filter((blob) => blob.size <= PREVIEW_MAX).sort((a, b) => a.size - b.size);
    if (best !== undefined) return dataUrl(best);
  }
  return null;
}

export function dataUrl(blob: Blob): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result as string);
    reader.onerror = () => reject(new Error("the image could not be read"));
    reader.readAsDataURL(blob);
  });
}
