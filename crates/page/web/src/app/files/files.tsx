// Attachments. This module and its imports are loaded after the app has started: see `slot.tsx`.

import type { EntryId } from "../../types";
import type { ChatSession } from "../chat-session";
import { Attachment } from "./attachment";
import { Downloads } from "./downloads";
import { FileLayer, type LayerHandle, type LayerProps } from "./file-layer";
import css from "./files.css" with { type: "text" };
import type { AttachmentProps } from "./slot";
import { Uploads } from "./uploads";

const sheet = new CSSStyleSheet();
sheet.replaceSync(css);
document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];

/** One session's transfers, and the components that show them. */
export class Files {
  readonly uploads: Uploads;
  readonly downloads: Downloads;
  readonly #layer: { current: LayerHandle | null } = { current: null };

  constructor(readonly session: ChatSession) {
    this.uploads = new Uploads(session);
    this.downloads = new Downloads(session);
  }

  readonly Attachment = (props: AttachmentProps) => <Attachment {...props} files={this} />;
  readonly Layer = (props: LayerProps) => <FileLayer {...props} files={this} handle={this.#layer} />;

  /** Opens the file picker or the camera. Browsers allow that only in response to a click or a key. */
  pick(source: "files" | "camera", isInThread: boolean): void {
    this.#layer.current?.pick(source, isInThread);
  }

  /** Opens a photo or a video in the viewer. */
  view(entry: EntryId): void {
    this.#layer.current?.view(entry);
  }
}
