// The part of attachments that is in the first load. It fetches the rest, and reserves each file's space meanwhile.

import { createContext } from "preact";
import { useContext, useEffect, useState } from "preact/hooks";
import type { FileSummary, TimelineEntry } from "../../types";
import type { ChatSession } from "../chat-session";
import type { Files } from "./files";

/** The bounds of a preview's sides in the timeline, in pixels. */
const SIDE_MAX = 320;
const WIDTH_MIN = 150;
const HEIGHT_MIN = 80;
/** The largest image that is shown in place of a missing thumbnail. */
const INLINE_BYTES_MAX = 2_000_000;
const INLINE_PIXELS_MAX = 25_000_000;

export const FilesContext = createContext<Files | null>(null);

/** Loads the code for attachments after the first render. If that fails, each new connection tries again. */
export function useFiles(session: ChatSession, isConnected: boolean): Files | null {
  const [files, setFiles] = useState<Files | null>(null);
  useEffect(() => {
    import("./files").then(
      ({ Files }) => setFiles((files) => files ?? new Files(session)),
      () => undefined,
    );
  }, [isConnected]);
  return files;
}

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

export interface AttachmentProps {
  entry: TimelineEntry;
  file: FileSummary;
  tabIndex: number;
}

/** A message's file. */
export function AttachmentSlot(props: AttachmentProps) {
  const files = useContext(FilesContext);
  if (files) return <files.Attachment {...props} />;
  const style = previewStyle(props.file);
  return (
    <div class={style ? "preview" : `file-card ${kindOf(props.file) ?? ""}`} style={style ?? undefined}>
      <p class="state">Reload the page if this file doesn't appear.</p>
    </div>
  );
}
