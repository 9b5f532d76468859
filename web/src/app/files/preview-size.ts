// Which files have a preview in the timeline, and how large it is.

import type { FileSummary } from "../../types";
import { voiceSeconds } from "./recording";

/** The bounds of a preview's sides in the timeline, in pixels. */
const SIDE_MAX = 320;
const WIDTH_MIN = 150;
const HEIGHT_MIN = 80;
/** The largest image that is shown in place of a missing thumbnail. */
const INLINE_BYTES_MAX = 2_000_000;
const INLINE_PIXELS_MAX = 25_000_000;
/** The largest GIF that plays without being asked. */
const AUTOPLAY_BYTES_MAX = 5_000_000;
const AUTOPLAY_PIXELS_MAX = 4_000_000;
/** The first bytes of WebM and MP4 files don't say whether they have a picture. */
const AUDIO_NAME = /\.(m4a|weba)$/i;

/** `image`, `video`, `audio` or `application`. */
export function kindOf(file: FileSummary): string {
  const [kind = ""] = file.media_type.split("/");
  return kind === "video" && (AUDIO_NAME.test(file.name) || voiceSeconds(file) !== null) ? "audio" : kind;
}

export const isGif = (file: FileSummary): boolean => file.media_type === "image/gif";

export const canAutoplay = ({ size, dimensions }: FileSummary): boolean =>
  size <= AUTOPLAY_BYTES_MAX && dimensions !== null && dimensions[0] * dimensions[1] <= AUTOPLAY_PIXELS_MAX;

/** The size of a file's preview as a style, or null if it has none. */
export function previewStyle(file: FileSummary) {
  const { dimensions, has_thumbnail: hasThumbnail } = file;
  if (!dimensions) return null;
  const [width, height] = dimensions;
  const isSmall = file.size <= INLINE_BYTES_MAX && width * height <= INLINE_PIXELS_MAX;
  if (
    kindOf(file) === "image"
      ? !hasThumbnail && !isSmall && !isGif(file)
      : kindOf(file) !== "video" || !hasThumbnail
  )
    return null;
  const scale = Math.min(1, SIDE_MAX / width, SIDE_MAX / height);
  const shown = Math.max(WIDTH_MIN, width * scale);
  return { width: `${String(shown)}px`, aspectRatio: String(shown / Math.max(HEIGHT_MIN, height * scale)) };
}
