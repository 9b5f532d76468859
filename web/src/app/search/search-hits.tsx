// One result of a search: a message, which can be expanded with its context, or a file.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { formatSize, t } from "../../i18n";
import type { SearchContext, SearchMatch, TimelineEntry } from "../../types";
import { AuthorName } from "../components/author-name";
import { Icon } from "../components/icon";
import { StatusButtons, StatusText, ticketOf, useStatus } from "../files/file-status";
import { useFiles } from "../files/files";
import { FileImage } from "../files/media";
import { kindOf, previewStyle } from "../files/preview-size";
import { type MediaEntry, Viewer, isMedia } from "../files/viewer";
import { useNavigation } from "../navigation";
import { usePeople } from "../people/use-people";
import { MatchedWords } from "../timeline/matches";
import { MessageText } from "../timeline/message-text";
import { StandaloneMessage } from "../timeline/standalone-message";
import { linkToMessage } from "../util/links";
import { formatShortDay } from "../util/time-format";

interface Props {
  hit: SearchMatch;
  now: number;
}

/** Where and when the message was sent. The name is a link to the message. */
function Place({ hit: { conversation: id, name, link, time_ms, is_reply }, now }: Props): JSX.Element {
  const people = usePeople();
  const title = people.conversationName({ id, name });
  const details = [formatShortDay(time_ms, now), ...(is_reply ? [t("search-page-in-a-thread")] : [])];
  return (
    <p class="hit-place">
      <Icon name={"person" in id ? "person" : people.isPrivate(id) ? "lock" : "hash"} />
      <a href={linkToMessage(link)}>
        <bdi>{"room" in id ? title.replace(/^#/, "") : t("search-page-messages-with", { name: title })}</bdi>
      </a>
      <span>{details.map((detail) => `· ${detail}`).join(" ")}</span>
    </p>
  );
}

/** The name of the hit's file, with its matches marked. */
function MatchedName({ hit }: Pick<Props, "hit">): JSX.Element {
  return (
    <>
      {hit.file_name.map((span) =>
        "highlight" in span ? <mark>{span.highlight}</mark> : "text" in span && span.text,
      )}
    </>
  );
}

/** The hue of a file's tile: red for PDFs, green for tables, orange for slides and archives, or else blue. */
function hueOf(name: string): number {
  if (/\.pdf$/i.test(name)) return 20;
  if (/\.(xlsx?|ods|[ct]sv)$/i.test(name)) return 150;
  return /\.(pptx?|odp|zip|tar|t?gz|7z)$/i.test(name) ? 70 : 265;
}

export function MessageHit({ hit, now, context }: Props & { context: SearchContext | null }): JSX.Element {
  const { act, go } = useNavigation();
  const { conversation, entry, link } = hit;
  const toggle = (): void => act({ expand_hit: context ? null : link });
  // A preview, unlike a card, doesn't show the file's name.
  const showsName =
    entry?.file && previewStyle(entry.file) && hit.file_name.some((span) => "highlight" in span);
  const message = (entry: TimelineEntry): JSX.Element => (
    <StandaloneMessage
      {...{ entry, now }}
      // The summary of a special message, such as an alert, has no highlights.
      text={
        entry === hit.entry && entry.summary && !entry.file && !entry.poll ? (
          <MessageText text={hit.excerpt} />
        ) : undefined
      }
      onOpen={toggle}
      onOpenThread={() => go({ open_message: entry.link ?? link })}
    >
      {entry === hit.entry && showsName && (
        <small class="hit-file-name">
          <MatchedName hit={hit} />
        </small>
      )}
    </StandaloneMessage>
  );
  return (
    <li class={context ? "hit is-expanded" : "hit"}>
      <div class="hit-header">
        <Place {...{ hit, now }} />
        {context && (
          <a class="hit-open" href={linkToMessage(link)}>
            {"room" in conversation ? t("search-page-open-in-room") : t("search-page-open-in-conversation")}
          </a>
        )}
        <button
          class="icon-button"
          aria-label={t("search-page-context")}
          aria-expanded={context !== null}
          onClick={toggle}
        >
          <Icon name={context ? "up" : "down"} />
        </button>
      </div>
      {context?.before && <div class="hit-context">{message(context.before)}</div>}
      <MatchedWords.Provider value={hit.matched_words}>{entry && message(entry)}</MatchedWords.Provider>
      {context?.after && <div class="hit-context">{message(context.after)}</div>}
      {typeof context?.status === "object" && (
        <p class="panel-note warning" role="alert">
          {context.status.failed}
        </p>
      )}
    </li>
  );
}

export function FileHit({ hit, now, entry }: Props & { entry: MediaEntry }): JSX.Element {
  const files = useFiles();
  const [isViewing, setViewing] = useState(false);
  const { file } = entry;
  const status = useStatus(files, entry, file);
  const ticket = ticketOf(file);
  const canView: boolean = isMedia(entry);
  const hasPicture = file.has_thumbnail || kindOf(file) === "image";
  return (
    <li class="file-hit">
      <button
        disabled={ticket === null}
        onClick={() => (canView ? setViewing(true) : void files.downloads.start(file))}
      >
        <span class="file-tile" style={{ "--hue": hueOf(file.name) }} aria-hidden>
          {ticket !== null && hasPicture ? (
            <FileImage session={files.session} ticket={ticket} isThumbnail={file.has_thumbnail} alt="">
              <Icon name="image" />
            </FileImage>
          ) : (
            <>
              <Icon name="file" />
              {/\.(\w{1,5})$/.exec(file.name)?.[1]?.toUpperCase()}
            </>
          )}
        </span>
        <b title={file.name}>
          <MatchedName hit={hit} />
        </b>
      </button>
      <small>
        {formatSize(file.size)} · <AuthorName author={hit.author} />
      </small>
      <Place {...{ hit, now }} />
      {status && (
        <div>
          <StatusText status={status} />
          <StatusButtons status={status} />
        </div>
      )}
      {isViewing && (
        <Viewer {...{ files, entry }} all={[entry]} show={(shown) => setViewing(shown !== null)} />
      )}
    </li>
  );
}
