// What a message shows of the page or the message that it links to, and the dialog that forwards one.

import { type JSX, createContext } from "preact";
import { useContext, useEffect, useState } from "preact/hooks";
import { t, tx } from "../../i18n";
import type {
  Action,
  ActiveConversation,
  ConversationSummary,
  PagePreviewCard,
  Quotation,
  TimelineEntry,
} from "../../types";
import { conversationKey } from "../chat-session";
import { AuthorName } from "../components/author-name";
import { Dialog } from "../components/dialog";
import { Icon } from "../components/icon";
import { Attachment, withQuotedFile } from "../files/attachment";
import { useNavigation } from "../navigation";
import { usePeople } from "../people/use-people";
import { MessageText, destinationOf, directionOf, summaryOf } from "../timeline/message-text";
import { linkToMessage } from "../util/links";
import { formatDateTime, formatIso, formatTimeOrDay } from "../util/time-format";

/** How often a quoted message is read again. It may have changed in a room that the user doesn't follow. */
const REFRESH_MS = 60_000;

export const IsConnected = createContext(false);

interface PreviewProps {
  page: PagePreviewCard;
  tabIndex: number;
  remove: () => void;
}

export function PagePreview({ page, tabIndex, remove }: PreviewProps): JSX.Element | null {
  if (destinationOf(page.url) === null) return null;
  return (
    <div class="page-preview">
      <a href={page.url} title={page.url} target="_blank" rel="noopener noreferrer" tabIndex={tabIndex}>
        <span class="avatar thumb">
          <Icon name="link" />
        </span>
        <span>
          <b>
            <bdi>{page.title}</bdi>
          </b>{" "}
          <small>
            <bdi>{page.site}</bdi>
            {page.description && " · "}
            <bdi>{page.description}</bdi>
          </small>
        </span>
      </a>
      {page.can_remove && (
        <button
          class="icon-button"
          aria-label={t("preview-remove")}
          title={t("preview-remove")}
          tabIndex={tabIndex}
          onClick={({ currentTarget }) => {
            if (tabIndex === 0) currentTarget.closest<HTMLElement>(".message")?.focus();
            remove();
          }}
        >
          <Icon name="close" />
        </button>
      )}
    </div>
  );
}

interface QuotationProps {
  entry: TimelineEntry;
  quotation: Quotation;
  now: number;
  tabIndex: number;
  act: (action: Action) => void;
}

/** If the user can't read the original, a forward says so, and any other message keeps its link. */
export function LinkedMessage({ entry, quotation, now, tabIndex, act }: QuotationProps): JSX.Element | null {
  const { link, author, room, time_ms: time, text, file, placeholder, url, is_forward: isForward } = quotation;
  const isConnected = useContext(IsConnected);
  useEffect(() => {
    if (!isConnected) return undefined;
    const load = () => act({ link: { load: link } });
    load();
    const timer = setInterval(load, REFRESH_MS);
    return () => clearInterval(timer);
  }, [link, isConnected]);
  if (!author) {
    if (placeholder === null) return null;
    return (
      <blockquote class="quotation">
        <small>
          <Icon name="forward" />
          {url === null ? (
            placeholder
          ) : (
            <MessageText text={[{ labelled_link: { label: [{ text: placeholder }], url } }]} />
          )}
        </small>
      </blockquote>
    );
  }
  const original = (label: string) => (
    <a href={`#${link}`} tabIndex={tabIndex}>
      <bdi>{label}</bdi>
    </a>
  );
  return (
    <blockquote class="quotation">
      <small>
        <Icon name="forward" />
        <span>
          {room === null
            ? original(t(isForward ? "forward-original" : "quotation-original"))
            : tx(isForward ? "forward-from" : "quotation-from", { room: original(`#${room}`) })}
          {" · "}
          <AuthorName author={author} />
          {" · "}
          <time dateTime={formatIso(time)} title={formatDateTime(time)}>
            {formatTimeOrDay(time, now)}
          </time>
        </span>
      </small>
      <div class="text" dir={directionOf(text)}>
        <MessageText text={text} />
      </div>
      {file && !entry.file && <Attachment entry={withQuotedFile(entry)} {...{ file, tabIndex }} />}
      {file && entry.file && <bdi>{file.name}</bdi>}
    </blockquote>
  );
}

interface ForwardProps {
  entry: TimelineEntry;
  /** Where the message is. */
  conversation: ActiveConversation;
  conversations: ConversationSummary[];
  onClose: () => void;
}

export function ForwardDialog({ entry, conversation, conversations, onClose }: ForwardProps): JSX.Element {
  const { go } = useNavigation();
  const people = usePeople();
  const [chosen, choose] = useState("");
  const [comment, setComment] = useState("");
  const nameOf = (one: ConversationSummary) => {
    const name = people.conversationName(one);
    const isExternal = "person" in one.id && people.profile({ account: one.id.person, nick: one.name })?.is_external;
    return isExternal ? t("push-author-external", { name }) : name;
  };
  const choices = conversations
    .filter(({ is_archived }) => !is_archived)
    .map((one) => ({ id: one.id, key: conversationKey(one.id), name: nameOf(one) }))
    .sort((a, b) => a.name.localeCompare(b.name));
  const to = choices.find(({ key }) => key === chosen);
  const isPublic = "room" in conversation.id && !conversation.is_private;
  const mayBeUnreadable = to && !isPublic && to.key !== conversationKey(conversation.id);
  const submit = (event: Event) => {
    event.preventDefault();
    // A forward without a comment adds nothing to its original.
    const link = entry.quotation?.is_forward && entry.text.length === 0 ? entry.quotation.link : entry.link;
    if (to && link !== null) go({ link: { forward: [to.id, comment, linkToMessage(link)] } });
  };
  return (
    <Dialog name={t("forward-title")} variant="centered compose" onClose={onClose}>
      <h2>{t("forward-title")}</h2>
      <p class="quote">
        <b>{entry.author && <AuthorName author={entry.author} />}</b> <bdi>{summaryOf(entry)}</bdi>
      </p>
      <form onSubmit={submit}>
        <label>
          <small>{t("forward-to")}</small>
          <select required value={chosen} onChange={(event) => choose(event.currentTarget.value)}>
            <option value="">{t("forward-choose")}</option>
            {choices.map(({ key, name }) => (
              <option key={key} value={key}>
                {name}
              </option>
            ))}
          </select>
        </label>
        {mayBeUnreadable && (
          <p class="warning" role="alert">
            {t("forward-private", { name: people.conversationName(conversation) })}
          </p>
        )}
        <label>
          <small>{t("forward-comment")}</small>
          <textarea
            rows={2}
            dir="auto"
            value={comment}
            onInput={(event) => setComment(event.currentTarget.value)}
          />
        </label>
        <button class="primary">{t("forward-action")}</button>
      </form>
    </Dialog>
  );
}
