// Prepares photos and videos for sending. Drawing a photo on a canvas turns it upright and drops all of its metadata,
// including the location.

import { t } from "../../i18n";
import { backdropOf } from "./backdrop";
import { isPlainImage } from "./metadata";
import { read } from "./upload";

/** The largest canvas on iOS. Larger photos are scaled down. */
const PIXELS_MAX = 4096 * 4096;
/** The largest image that is decoded. A small file can claim a size that exhausts the memory. */
const MEGAPIXELS_MAX = 210;
/** The longer side of a thumbnail: twice its size in the timeline, for dense screens. */
const THUMBNAIL_PX = 640;
const PHOTO_QUALITY = 0.9;
const THUMBNAIL_QUALITY = 0.75;
/** How long a video may take to show a frame. It is then sent without a thumbnail. */
const FRAME_MS = 5000;
/** How much of a file is searched for the marks of its format. */
const HEAD_BYTES = 16 * 1024;

/** The first bytes of the formats that cameras write. The others are TIFF and raw photos, HEIF, AVIF and JPEG XL. */
const JPEG = "\xff\xd8\xff";
const PNG = "\x89PNG";
const WEBP = /^RIFF.{4}WEBP/s;
const OTHER_PHOTO = /^(II\*\0|MM\0\*|.{4}ftyp(hei|hev|mif|msf|avi|crx)|\xff\n|.{4}JXL )/s;
/** The chunks that make a PNG or WebP an animation, and those that can hold a location. */
const ANIMATION = /^(\x89PNG.*acTL.*IDAT|RIFF.{4}WEBPVP8X.*ANIM.{10}ANMF)/s;
const METADATA = /eXIf|iTXt|tEXt|zTXt|EXIF|XMP /;

export interface Size {
  width: number;
  height: number;
}

/** What is sent for a file. */
export interface Media {
  name: string;
  content: Blob;
  size: Size | null;
  thumbnail: Blob | null;
}

/** Whether the file is a photo, which may contain a location. Cameras write no GIF, SVG or the like. */
export async function isPhoto(file: File): Promise<boolean> {
  const head = await headOf(file);
  if (head.startsWith(JPEG) || head.startsWith(PNG) || WEBP.test(head) || OTHER_PHOTO.test(head)) return true;
  return /^image\/(?!gif|svg|bmp|x-icon|vnd\.microsoft\.icon)/.test(file.type);
}

/** Makes a thumbnail, and strips a photo unless `isOriginal`. Fails if it can't be stripped. */
export async function prepareMedia(file: File, isOriginal: boolean): Promise<Media> {
  const unchanged = { name: file.name, content: file, size: null, thumbnail: null };
  const head = await headOf(file);
  const hasLocation = await isPhoto(file);
  if (!hasLocation && !head.startsWith("GIF8"))
    return file.type.startsWith("video/") ? { ...unchanged, ...(await videoPreview(file)) } : unchanged;

  const isAnimation = ANIMATION.test(head);
  const hasMetadata = (bytes: Uint8Array) =>
    isAnimation ? METADATA.test(latin1(bytes)) : !isPlainImage(bytes);
  const mustStrip = hasLocation && !isOriginal && hasMetadata(await read(file));
  const isTooLarge = (await pixelsOf(file)) > MEGAPIXELS_MAX * 1e6;
  const image = isTooLarge ? null : await createImageBitmap(file).catch(() => null);
  if (isTooLarge && !isOriginal)
    throw new UnreadableImage(t("files-image-too-large", { max: MEGAPIXELS_MAX }));
  if (!image && !isOriginal && !OTHER_PHOTO.test(head)) throw new UnreadableImage(t("files-image-damaged"));
  try {
    // A canvas holds only one frame of an animation.
    if (mustStrip && (!image || isAnimation)) throw new Error(t("files-cannot-strip"));
    if (!image) return unchanged;
    const preview = await previewOf(image, image);
    return { ...unchanged, ...preview, ...(mustStrip && (await redraw(image, file.name, head))) };
  } finally {
    image?.close();
  }
}

/** An image that can only be sent as it is. */
export class UnreadableImage extends Error {}

/** The number of pixels that an image's header claims, or 0 if it has none. Nothing is decoded. */
async function pixelsOf(file: File): Promise<number> {
  const image = new Image();
  await new Promise((resolve) => {
    image.onload = image.onerror = resolve;
    image.src = URL.createObjectURL(file);
  });
  URL.revokeObjectURL(image.src);
  return image.naturalWidth * image.naturalHeight;
}

/** Encodes a photo again. PNG stays lossless, and WebP keeps its transparency. */
async function redraw(image: ImageBitmap, name: string, head: string) {
  const type = head.startsWith(PNG) ? "image/png" : WEBP.test(head) ? "image/webp" : "image/jpeg";
  const size = scaled(image, Math.sqrt(PIXELS_MAX / (image.width * image.height)));
  const content = await encode(image, size, type, PHOTO_QUALITY);
  if (!content) throw new Error(t("files-cannot-strip"));
  // A browser that can't write the format writes PNG.
  const isSameFormat = content.type === type && (type !== "image/jpeg" || head.startsWith(JPEG));
  const extension = content.type === "image/png" ? "png" : "jpg";
  return { content, size, name: isSameFormat ? name : `${name.replace(/\.[^.]*$/, "")}.${extension}` };
}

async function previewOf(image: CanvasImageSource, { width, height }: Size) {
  const small = scaled({ width, height }, THUMBNAIL_PX / Math.max(width, height));
  return { size: { width, height }, thumbnail: await encode(image, small, "image/jpeg", THUMBNAIL_QUALITY) };
}

/** An early frame of a video and its size, if this browser can play it. */
async function videoPreview(file: File) {
  const video = Object.assign(document.createElement("video"), { muted: true, playsInline: true });
  const url = URL.createObjectURL(file);
  const hasFrame = await new Promise((resolve) => {
    // The very first frame is often black.
    video.onloadedmetadata = () => (video.currentTime = Math.min(1, video.duration / 2));
    video.onseeked = () => resolve(video.videoWidth > 0);
    video.onerror = () => resolve(false);
    setTimeout(resolve, FRAME_MS, false);
    video.src = url;
  });
  const size = { width: video.videoWidth, height: video.videoHeight };
  const preview = hasFrame ? await previewOf(video, size) : null;
  video.removeAttribute("src");
  video.load();
  URL.revokeObjectURL(url);
  return preview;
}

/** Scales a size down, but never up. */
function scaled({ width, height }: Size, factor: number): Size {
  const side = (length: number) => Math.max(1, Math.floor(length * Math.min(1, factor)));
  return { width: side(width), height: side(height) };
}

/** Whether a canvas returns what was drawn. Against fingerprinting, some browsers return a pattern instead. */
export function isCanvasReadable(): boolean {
  const colour = [200, 100, 50, 255];
  const context = document.createElement("canvas").getContext("2d");
  if (!context) return false;
  context.fillStyle = "rgb(200 100 50)";
  context.fillRect(0, 0, 4, 4);
  // Other browsers only add noise that nobody sees.
  return context
    .getImageData(0, 0, 4, 4)
    .data.every((value, at) => Math.abs(value - (colour[at % 4] ?? 0)) < 8);
}

/** Returns null if the browser lacks the memory, or would return another picture. */
async function encode(image: CanvasImageSource, size: Size, type: string, quality: number) {
  const canvas = Object.assign(document.createElement("canvas"), size);
  const context = canvas.getContext("2d");
  if (!context || !isCanvasReadable()) return null;
  // JPEG would turn transparent pixels black.
  if (type === "image/jpeg") {
    context.fillStyle = backdropOf(image);
    context.fillRect(0, 0, size.width, size.height);
  }
  context.imageSmoothingQuality = "high";
  context.drawImage(image, 0, 0, size.width, size.height);
  const blob = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, type, quality));
  // Safari limits the memory of all canvases, and is slow to collect them.
  canvas.width = canvas.height = 0;
  return blob;
}

const headOf = async (file: Blob) => String.fromCharCode(...(await read(file.slice(0, HEAD_BYTES))));

/** Keeps ASCII as it is, with one character for every byte. */
const latin1 = (bytes: Uint8Array) => new TextDecoder("latin1").decode(bytes);
