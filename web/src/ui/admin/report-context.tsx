// The chat and the message that a report names.
//
// Invariant: the content is displayed as plain text, a file is fetched only on request, and neither is stored on the device.

import { isPicture, typeBy } from "#react/files/type";
import { saveFile } from "#react/shared/save-file";
import type { AbuseReport, ReportContext } from "messenger-sdk/team";
import { channelsToTyped, toTyped } from "messenger-sdk/text";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { tv } from "../../i18n/oversight";
import { tt } from "../../i18n/team";
import { nameOf } from "../../state/store";
import { act, admin, dateOf, Facts } from "./parts";

type ReportedMessage = NonNullable<ReportContext["message"]>;

/** The bytes that identify a picture's format. */
const HEAD_BYTES = 64;

function Attachment({ report, id, name }: { report: AbuseReport; id: string; name: string }): JSX.Element {
  const [picture, setPicture] = useState<string | null>(null);
  useEffect(() => () => void (picture !== null && URL.revokeObjectURL(picture)), [picture]);
  // Other attachments are references to files that the server does not store.
  if (!id.startsWith("asset-")) return <bdi class="small">{name}</bdi>;
  const open = async (): Promise<void> => {
    const file = await admin.reportedFile(report, id);
    const type = typeBy(new Uint8Array(await file.slice(0, HEAD_BYTES).arrayBuffer()), { name, type: "" });
    if (isPicture(type)) setPicture(URL.createObjectURL(file.slice(0, file.size, type)));
    else saveFile(file.slice(0, file.size, "application/octet-stream"), name);
  };
  if (picture !== null) return <img src={picture} alt={name} />;
  return (
    <span class="small">
      <button type="button" class="link" onClick={() => act(open())}>
        <bdi>{tv().openFile(name)}</bdi>
      </button>
    </span>
  );
}

function Text({ of }: { of: ReportedMessage }): JSX.Element {
  const options = of.poll?.options.map(({ text }) => `\n• ${text}`) ?? [];
  return <bdi class="description">{[channelsToTyped(toTyped(of.content ?? "")), ...options].join("")}</bdi>;
}

function chatOf({ type, title, participant_ids }: NonNullable<ReportContext["thread"]>): string {
  if (type === "1_TO_1") return tv().directChat(participant_ids.map(nameOf).join(", "));
  return type === "CHANNEL" ? `#${title ?? ""}` : (title ?? tv().chat);
}

export function Context({ report, context }: { report: AbuseReport; context: ReportContext }): JSX.Element {
  const { thread, message, reported_message: earlier } = context;
  const isEdited = earlier !== undefined || Date.parse(message?.edited_at ?? "") > Date.parse(report.at);
  const absence = thread?.encryption === "server" ? tv().messageGone : tt().preservedEncrypted;
  return (
    <>
      {earlier && (
        <div class="admin-message">
          <span class="quiet small">{tv().asReported}</span>
          <Text of={earlier} />
        </div>
      )}
      {message && (
        <div class="admin-message">
          {isEdited && <span class="quiet small">{tv().editedSince}</span>}
          <Text of={message} />
          {message.attachments.map(({ id, name }, index) => (
            <Attachment key={index} report={report} id={id} name={typeof name === "string" ? name : id} />
          ))}
        </div>
      )}
      {report.message_id !== undefined && !message && <p class="admin-message quiet">{absence}</p>}
      <Facts
        of={[
          thread !== undefined && [tv().chat, chatOf(thread)],
          report.message_id === undefined && typeof thread?.description === "string" && [tv().description, thread.description],
          report.sent_at !== undefined && [tv().sent, dateOf(report.sent_at)],
          report.note !== null && [tv().note, report.note],
        ]}
      />
    </>
  );
}
