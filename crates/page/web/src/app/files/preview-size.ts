// Which files have a preview in the timeline, and how large it is.

import type { FileSummary } from "../../types";

/** The bounds of a preview's sides in the timeline, in pixels. */
const SIDE_MAX = 320;
const WIDTH_MIN = 150;
const HEIGHT_MIN = 80;
/** The largest image that is shown in place of a missing thumbnail. */
const INLINE_BYTES_MAX = 2_000_000;
const INLINE_PIXELS_MAX = 25_000_000;

/** `image`, `video`, `audio` or `application`. */
export const kindOf = (file: FileSummary) => file.media_type.split("/")[0];

/** The size of a file's preview as a style, or null if it has none. */
export function previewStyle(file: FileSummary) {
  const { dimensions, has_thumbnail: hasThumbnail } = file;
  if (!dimensions) return null;
  const [width, height] = dimensions;
  const isSmall = file.size <= INLINE_BYTES_MAX && width * height <= INLINE_PIXELS_MAX;
  if (kindOf(file) === "image" ? !hasThumbnail && !isSmall : kindOf(file) !== "video" || !hasThumbnail)
    return null;
  const scale = Math.min(1, SIDE_MAX / width, SIDE_MAX / height);
  const shown = Math.max(WIDTH_MIN, width * scale);
  return { width: `${String(shown)}px`, aspectRatio: String(shown / Math.max(HEIGHT_MIN, height * scale)) };
}
