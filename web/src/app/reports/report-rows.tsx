// The reported messages, at the top of Activity.

import { Fragment, type JSX } from "preact";
import { t, tx } from "../../i18n";
import type { FileSummary, ReportAction, ReportedMessage, ReportsState } from "../../types";
import { AuthorName } from "../components/author-name";
import { ConfirmButton } from "../components/confirm";
import { useDownload } from "../files/downloads";
import { FileIcon, FileName } from "../files/file-parts";
import { useFiles } from "../files/files";
import { useNavigation } from "../navigation";
import { PagingWarning } from "../paging/warning";
import { usePeople } from "../people/use-people";
import { useAfterRender } from "../util/hooks";
import { formatDateTime, formatIso, formatTimeOrDay } from "../util/time-format";

/** A reported file may be offensive, so it has no preview. */
function ReportedFile({ file }: { file: FileSummary }): JSX.Element {
  const { downloads } = useFiles();
  const download = useDownload(downloads, file.hash);
  return (
    <p>
      <button
        class="secondary"
        aria-busy={download?.error === null}
        onClick={() => void downloads.start(file)}
      >
        <FileIcon name="download" /> <FileName name={file.name} />
      </button>{" "}
      {download?.error && (
        <span class="warning" role="alert">
          {download.error}
        </span>
      )}
    </p>
  );
}

function ReportRow({ item, now }: { item: ReportedMessage; now: number }): JSX.Element {
  const { act, go } = useNavigation();
  const afterRender = useAfterRender();
  const { link, room, reports } = item;
  const nick = usePeople().name(item.author);
  // The button is about to disappear, and the focus must not go with it.
  const handle = (action: ReportAction) => () => {
    afterRender(() => document.querySelector<HTMLElement>(".panel-body")?.focus({ preventScroll: true }));
    act({ reports: action });
  };
  return (
    <li class="item unread report">
      <p>
        <strong>{tx("report-heading", { author: <AuthorName author={item.author} /> })}</strong>{" "}
        <small>
          <bdi>{room === null ? t("report-private-place") : `#${room}`}</bdi>
          {item.is_deleted && ` · ${t("report-deleted")}`}
        </small>
      </p>
      {reports.map(({ reporter, time_ms: time, reason, text }, at) => (
        <Fragment key={at}>
          {text !== reports[at - 1]?.text && <blockquote dir="auto">{text}</blockquote>}
          <p>
            <small>
              {tx("report-by", { reporter: <AuthorName author={reporter} /> })} ·{" "}
              <time dateTime={formatIso(time)} title={formatDateTime(time)}>
                {formatTimeOrDay(time, now)}
              </time>
            </small>{" "}
            <bdi class="reason">{reason}</bdi>
          </p>
        </Fragment>
      ))}
      {item.file && <ReportedFile file={item.file} />}
      {item.is_file_left_out && <p class="warning">{t("report-file-left-out")}</p>}
      {item.is_returned && (
        <p class="warning">
          {t("report-returned")} {t(item.can_pass_on ? "report-pass-on-hint" : "report-to-nobody")}
        </p>
      )}
      <div class="report-actions">
        {item.can_pass_on && (
          <ConfirmButton
            variant="secondary"
            title={t("report-pass-on")}
            action={t("report-pass-on")}
            onConfirm={handle({ pass_on: link })}
          >
            {t("report-to-administrators")}
          </ConfirmButton>
        )}
        {item.can_open && (
          <button class="secondary" onClick={() => go({ open_message: link })}>
            {t("report-open")}
          </button>
        )}
        {item.can_delete && (
          <ConfirmButton
            variant="secondary"
            title={t("message-delete-title")}
            action={t("message-delete")}
            onConfirm={handle({ delete: link })}
          >
            {t("message-delete-effect")}
          </ConfirmButton>
        )}
        {item.can_kick && (
          <ConfirmButton
            variant="secondary"
            title={t("report-kick-question", { nick })}
            action={t("report-kick")}
            onConfirm={handle({ kick: link })}
          >
            {t("report-kick-effect")}
            {room !== null && <PagingWarning nick={item.author.nick} room={room} />}
          </ConfirmButton>
        )}
        {item.can_suspend && (
          <ConfirmButton
            variant="secondary"
            title={t("admin-suspend-question", { nick })}
            action={t("admin-suspend")}
            onConfirm={handle({ suspend: link })}
          >
            {t("admin-suspend-effect")}
            <PagingWarning nick={item.author.nick} />
          </ConfirmButton>
        )}
        <ConfirmButton
          variant="secondary"
          title={t("report-close-question")}
          action={t("report-close")}
          onConfirm={handle({ close: link })}
        >
          {t("report-close-effect")}
        </ConfirmButton>
      </div>
      {item.failure !== null && (
        <p class="warning" role="alert">
          {item.failure}
        </p>
      )}
    </li>
  );
}

export const reportRows = (reports: ReportsState | null, now: number): JSX.Element[] =>
  reports?.queue.map((item) => <ReportRow key={`report ${item.link}`} {...{ item, now }} />) ?? [];
