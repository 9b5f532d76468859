// Attachments for the UI tests. Their bytes go to `fake-file-servers.ts`.

import { formatSize } from "../i18n";
import type { Action, FileSummary, PreparedFile, Upload } from "../types";
import { entry } from "./conversation-fixtures";
import type { StubSession } from "./stub-session";

const TYPES: Record<string, string> = {
  gif: "image/gif",
  m4a: "video/mp4",
  jpg: "image/jpeg",
  png: "image/png",
  wav: "audio/wav",
  webm: "video/webm",
};

/** Describes a replicated file. Its ticket tells the fake servers which parts it has. */
export function fileSummary(file: Pick<PreparedFile, "name" | "size"> & Partial<PreparedFile>): FileSummary {
  const { name, size, hash = name, dimensions = null, thumbnail } = file;
  return {
    name,
    size,
    size_text: formatSize(size),
    media_type: TYPES[name.split(".").at(-1) ?? ""] ?? "application/octet-stream",
    hash,
    dimensions,
    has_thumbnail: Boolean(thumbnail),
    ticket: `${String(size)}-${thumbnail ? "thumbnail" : "plain"}-${name}`,
    state: "replicated",
    upload: null,
  };
}

/** Shows the UI its own uploads. These replies can't be canned, because the UI computes the sizes and hashes. */
export function echoUploads(stub: StubSession, action: Action): void {
  const others = (id: number) => stub.state.uploads.filter((upload) => upload.id !== id);
  const start = (prepared: PreparedFile, caption: string) => {
    const [message, file] = [entry("message", "bosun", caption), fileSummary(prepared)];
    const [{ id, link }, { name, size, hash, ticket }] = [message, file];
    const upload = { id, link, name, size, hash, ticket, sent_bytes: 0, error: null };
    const add = [{ ...message, file: { ...file, state: "uploading" as const, upload } }];
    stub.update({ add, uploads: [...others(id), upload] });
  };
  const change = (id: number, upload: Partial<Upload>) => {
    const uploads = stub.state.uploads.map((one) => (one.id === id ? { ...one, ...upload } : one));
    if (uploads.some((one) => one.id === id))
      stub.update({ uploads, entries: { [id]: { file: { upload } } } });
  };
  if (typeof action === "string") return;
  if ("send_file" in action) start(action.send_file.file, action.send_file.caption);
  else if ("resume_upload" in action) start(action.resume_upload[1], "");
  else if ("retry_upload" in action) change(action.retry_upload, { error: null });
  else if ("cancel_upload" in action)
    stub.update({ uploads: others(action.cancel_upload), entries: { [action.cancel_upload]: null } });
  else if ("report_upload" in action) {
    const [id, report] = action.report_upload;
    if (report === "replicated")
      stub.update({ uploads: others(id), entries: { [id]: { file: { state: report, upload: null } } } });
    else change(id, "failed" in report ? { error: report.failed } : { sent_bytes: report.progress });
  }
}
