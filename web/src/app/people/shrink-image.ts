// Crops and scales a picture until it is small enough for a profile photo or a custom emoji. Drawing it on a canvas also
// drops its metadata.

import { formatSize, t } from "../../i18n";
import { IMAGE_BYTES_MAX, IMAGE_PIXELS_MAX } from "../../limits";
import { isCanvasReadable } from "../files/photo";

/** The largest file that is decoded. */
const SOURCE_BYTES_MAX = 30_000_000;
/** The longer sides to try. The smallest fits even without compression. */
const PHOTO_SIDES = [256, 192, 128, 96, 56];
const EMOJI_SIDES = [128, 96, 56];
const QUALITIES = [0.85, 0.65];

/** A part of a picture, in its pixels. */
export interface Region {
  x: number;
  y: number;
  width: number;
  height: number;
}

/** Decodes a picture. If that fails, the error's message is for the user. */
export async function readImage(file: Blob): Promise<ImageBitmap> {
  if (file.size > SOURCE_BYTES_MAX)
    throw new Error(t("people-image-too-large", { max: formatSize(SOURCE_BYTES_MAX) }));
  const image = await createImageBitmap(file).catch(() => null);
  if (!image) throw new Error(t("people-image-malformed"));
  return image;
}

export const shrinkPhoto = (image: ImageBitmap, region: Region): Promise<number[]> =>
  shrink(image, region, PHOTO_SIDES, "image/jpeg");

/** Keeps the shape and transparency. A GIF stays animated if it is small enough as it is. */
export async function shrinkEmoji(file: Blob): Promise<number[]> {
  const image = await readImage(file);
  const { width, height } = image;
  try {
    const fits = file.size <= IMAGE_BYTES_MAX && Math.max(width, height) <= IMAGE_PIXELS_MAX;
    if (fits && (await file.slice(0, 4).text()) === "GIF8") return await bytesOf(file);
    // A browser that can't write WebP writes PNG.
    return await shrink(image, { x: 0, y: 0, width, height }, EMOJI_SIDES, "image/webp");
  } finally {
    image.close();
  }
}

/** Fills a canvas with a part of a picture. */
export function drawRegion(
  canvas: HTMLCanvasElement,
  image: ImageBitmap,
  region: Region,
  background: string,
): void {
  const context = canvas.getContext("2d");
  if (!context) return;
  context.fillStyle = background;
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.imageSmoothingQuality = "high";
  context.drawImage(
    image,
    region.x,
    region.y,
    region.width,
    region.height,
    0,
    0,
    canvas.width,
    canvas.height,
  );
}

async function shrink(image: ImageBitmap, region: Region, sides: number[], type: string): Promise<number[]> {
  const canvas = document.createElement("canvas");
  for (const side of isCanvasReadable() ? sides : []) {
    const scale = Math.min(1, side / Math.max(region.width, region.height));
    canvas.width = Math.max(1, Math.round(region.width * scale));
    canvas.height = Math.max(1, Math.round(region.height * scale));
    // JPEG would turn transparent pixels black.
    drawRegion(canvas, image, region, type === "image/jpeg" ? "white" : "transparent");
    for (const quality of QUALITIES) {
      const blob = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, type, quality));
      if (blob && blob.size <= IMAGE_BYTES_MAX) return bytesOf(blob);
    }
  }
  throw new Error(t("people-image-cannot-scale"));
}

const bytesOf = async (blob: Blob): Promise<number[]> => [...new Uint8Array(await blob.arrayBuffer())];
