// What the components for attachments share.

import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { EntryId } from "../../types";
import type { ChatSession } from "../chat-session";
import { Downloads } from "./downloads";
import type { LayerHandle } from "./file-layer";
import { Uploads } from "./uploads";

export const FilesContext = createContext<Files | null>(null);

export function useFiles(): Files {
  const files = useContext(FilesContext);
  if (!files) throw new Error("useFiles needs an App above it");
  return files;
}

/** One session's transfers, its file picker and its viewer. */
export class Files {
  readonly uploads: Uploads;
  readonly downloads: Downloads;
  readonly layer: { current: LayerHandle | null } = { current: null };

  constructor(readonly session: ChatSession) {
    this.uploads = new Uploads(session);
    this.downloads = new Downloads(session);
  }

  /** Opens the file picker or the camera. Browsers allow that only in response to a click or a key. */
  pick(source: "files" | "camera", isInThread: boolean): void {
    this.layer.current?.pick(source, isInThread);
  }

  /** Opens a photo or a video in the viewer. */
  view(entry: EntryId): void {
    this.layer.current?.view(entry);
  }
}
