// A message's file in the timeline: a preview of a photo or a video, or else a card. Its size is known from the
// message, so nothing moves when the bytes arrive.

import { useContext, useState } from "preact/hooks";
import type { FileSummary, TimelineEntry } from "../../types";
import { FileIcon, FileName } from "./file-parts";
import { DownloadButton, type Status, StatusButtons, StatusText, ticketOf, useStatus } from "./file-status";
import { type Files, FilesContext } from "./files";
import { FileImage, LocalImage, Player } from "./media";
import { kindOf, previewStyle } from "./preview-size";

interface Props {
  files: Files;
  entry: TimelineEntry;
  file: FileSummary;
  tabIndex: number;
}

/** Whether the viewer can show the file now. */
export const isViewable = (file: FileSummary) =>
  (kindOf(file) === "image" || kindOf(file) === "video") && ticketOf(file) !== null;

export function Attachment(props: Omit<Props, "files">) {
  const files = useContext(FilesContext);
  return files && <PreviewOrCard {...props} files={files} />;
}

function PreviewOrCard(props: Props) {
  const { files, entry, file } = props;
  const status = useStatus(files, entry, file);
  // An error needs more space than a preview has.
  const style = status?.isError ? null : previewStyle(file);
  return style ? <Preview {...props} {...{ status, style }} /> : <Card {...props} status={status} />;
}

const openLabel = (file: FileSummary) => `${kindOf(file) === "video" ? "Play" : "View"} ${file.name}`;

function Preview(props: Props & { status: Status | null; style: Record<string, string> }) {
  const { files, entry, file, tabIndex, status, style } = props;
  const [local] = useState(() => files.uploads.thumbnailOf(file.hash));
  const ticket = ticketOf(file);
  return (
    <div class="preview" style={style}>
      <button
        class="preview-image"
        aria-label={openLabel(file)}
        aria-haspopup="dialog"
        tabIndex={tabIndex}
        disabled={ticket === null}
        onClick={() => files.view(entry.id)}
      >
        {local && <LocalImage blob={local} />}
        {!local && ticket !== null && (
          <FileImage session={files.session} ticket={ticket} isThumbnail={file.has_thumbnail} alt="">
            <FileName name={file.name} />
          </FileImage>
        )}
        {ticket !== null && kindOf(file) === "video" && (
          <span class="preview-badge">
            <FileIcon name="play" />
          </span>
        )}
        {ticket !== null && file.media_type === "image/gif" && file.has_thumbnail && (
          <span class="preview-badge">GIF</span>
        )}
      </button>
      {status && (
        <div class="preview-status">
          <div>
            <StatusText status={status} />
          </div>
          <StatusButtons status={status} />
        </div>
      )}
    </div>
  );
}

function Card({ files, entry, file, tabIndex, status }: Props & { status: Status | null }) {
  const ticket = ticketOf(file);
  const kind = kindOf(file) ?? "";
  return (
    <div class={`file-card ${kind}`}>
      <div class="file-row">
        <FileIcon name="file" />
        <div>
          <FileName name={file.name} />
          <StatusText status={status ?? { text: file.size_text }} />
        </div>
        {status && <StatusButtons status={status} />}
        {!status?.cancel && isViewable(file) && (
          <button
            class="link"
            aria-label={openLabel(file)}
            aria-haspopup="dialog"
            tabIndex={tabIndex}
            onClick={() => files.view(entry.id)}
          >
            {kind === "video" ? "Play" : "View"}
          </button>
        )}
        {!status?.cancel && ticket !== null && <DownloadButton {...{ files, file, tabIndex }} />}
      </div>
      {kind === "audio" && ticket !== null && (
        <Player kind="audio" session={files.session} ticket={ticket} name={file.name} />
      )}
    </div>
  );
}
