// The fake session's attachments. It imitates the view's list of uploads; the bytes go to `fake-file-servers.ts`.

import type { Action, FileSummary, PreparedFile, TimelineEntry, Upload, UploadCheck } from "../types";
import { formatSize } from "../i18n";
import { entry } from "./conversation-fixtures";

/** The largest file that the fake servers accept. */
const FILE_BYTES_MAX = 5_000_000;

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

interface Host {
  put(entry: TimelineEntry): void;
  remove(id: number): void;
}

export class FakeFiles {
  checks: UploadCheck[] = [];
  readonly #sent = new Map<number, FileSummary>();
  readonly #host: Host;

  constructor(host: Host) {
    this.#host = host;
  }

  uploads(): Upload[] {
    return [...this.#sent.values()].flatMap(({ upload }) => upload ?? []);
  }

  /** Adds another user's message with a file. */
  receive(nick: string, caption: string, file: FileSummary): void {
    this.#host.put({ ...entry("message", nick, caption), file });
  }

  /** Returns whether the action is about files. */
  act(action: Action): boolean {
    if (typeof action === "string") return false;
    if ("check_upload" in action) {
      const size = action.check_upload;
      const failed = `the file is ${formatSize(size)}, but the limit is ${formatSize(FILE_BYTES_MAX)}`;
      this.checks.push({ size, status: size > FILE_BYTES_MAX ? { failed } : "done" });
    } else if ("send_file" in action) this.#send(action.send_file.file, action.send_file.caption);
    else if ("resume_upload" in action) this.#send(action.resume_upload[1], "");
    else if ("cancel_upload" in action) {
      this.#sent.delete(action.cancel_upload);
      this.#host.remove(action.cancel_upload);
    } else if ("retry_upload" in action) this.#update(action.retry_upload, { error: null });
    else if ("report_upload" in action) {
      const [id, report] = action.report_upload;
      if (report === "replicated") Object.assign(this.#sent.get(id) ?? {}, { state: report, upload: null });
      else this.#update(id, "failed" in report ? { error: report.failed } : { sent_bytes: report.progress });
    } else return false;
    return true;
  }

  #send(prepared: PreparedFile, caption: string): void {
    const message = entry("message", "bosun", caption);
    const file = fileSummary(prepared);
    const { name, size, hash, ticket } = file;
    file.state = "uploading";
    file.upload = {
      id: message.id,
      name,
      size,
      hash,
      link: message.link,
      ticket,
      sent_bytes: 0,
      error: null,
    };
    this.#sent.set(message.id, file);
    this.#host.put({ ...message, file });
  }

  #update(id: number, change: Partial<Upload>): void {
    Object.assign(this.#sent.get(id)?.upload ?? {}, change);
  }
}

/** A checksum that stands in for BLAKE3, which needs the wasm module. */
export const checksum = (bytes: Uint8Array) =>
  bytes.reduce((sum, byte) => (sum * 31 + byte) >>> 0, bytes.length);
