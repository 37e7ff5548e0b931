import { describeDuration } from "../../lib/duration.ts";
import { oneLine } from "../../lib/text/index.ts";
import type { Problem } from "../../protocol/api/index.ts";
import type { Receiver } from "./receivers.ts";

/** The start or end of a problem. */
export interface Change extends Pick<Problem, "Code" | "Severity" | "Subject" | "Since" | "Text" | "Advice"> {
	/**
	 * - `began`, `ended`: the problem appeared, or went away.
	 * - `flapping`: the problem has started again soon after it ended.
	 * - `removed`: the problem ended only because its route no longer exists.
	 * - `occurred`: a deployment failed, which is a one-off event without an end.
	 */
	readonly Event: "began" | "flapping" | "ended" | "removed" | "occurred";
	/** When the problem ended. Set only for `ended` and `removed`. */
	readonly Until?: string;
}

/** A notification. If it has no changes, it is the test message that `disco notify test` sends. */
export interface Message {
	readonly Node: string;
	readonly Changes: readonly Change[];
	/** The number of additional changes that were dropped. */
	readonly LeftOut: number;
}

export interface Payload {
	readonly headers: Readonly<Record<string, string>>;
	readonly body: string;
}

/**
 * The size limits for a message's text. ntfy turns more than 4,096 bytes into an attachment, Slack splits messages at
 * 4,000 characters, and Discord rejects more than 2,000.
 */
const textBytesMax = 3_900;
const discordBytesMax = 1_950;
/** Room reserved for the final "and N more" line. */
const lastLineBytes = 70;
/** Discord's message flag that turns off link previews. */
const suppressEmbedsFlag = 4;

/**
 * Formats a message for one kind of receiver. The text is escaped, so that names and causes in it cannot mention users
 * or inject markup.
 */
export function formatPayload(kind: Receiver["kind"], message: Message): Payload {
	const title = formatTitle(message);
	const json = (value: object) => ({ headers: { "Content-Type": "application/json" }, body: JSON.stringify(value) });

	switch (kind) {
		case "ntfy": {
			const isUrgent = message.Changes.some((change) => hasBegun(change) && change.Severity === "failure");
			const headers = {
				"Content-Type": "text/plain; charset=utf-8",
				Title: title.replace(/[^ -~]/g, "?"),
				Priority: isUrgent ? "high" : "default",
			};
			return { headers, body: formatBody([], message, textBytesMax) };
		}
		case "slack": {
			const escapeLine = (line: string) =>
				line.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
			const text = formatBody([title], message, textBytesMax, escapeLine);
			return json({ text, mrkdwn: false, unfurl_links: false, unfurl_media: false });
		}
		case "discord": {
			const text = formatBody([title], message, discordBytesMax, (line) => line.replaceAll("`", "'"));
			return json({ content: `\`\`\`\n${text}\n\`\`\``, allowed_mentions: { parse: [] }, flags: suppressEmbedsFlag });
		}
		case "json":
			return json({ Title: title, Text: formatBody([], message, textBytesMax), ...message });
	}
}

function hasBegun({ Event }: Change): boolean {
	return Event === "began" || Event === "flapping";
}

function formatTitle({ Node, Changes }: Message): string {
	const countPhrase = (count: number, noun: string, verb: string) =>
		count === 0 ? [] : `${count} ${noun}${count === 1 ? "" : "s"} ${verb}`;

	const parts = [
		countPhrase(Changes.filter(hasBegun).length, "problem", "began"),
		countPhrase(Changes.filter(({ Event }) => Event === "ended").length, "problem", "ended"),
		countPhrase(Changes.filter(({ Event }) => Event === "removed").length, "route", "disappeared"),
		countPhrase(Changes.filter(({ Event }) => Event === "occurred").length, "deployment", "failed"),
	];

	return `disco on ${oneLine(Node)}: ${parts.flat().join(", ") || "test"}`;
}

function formatChange(change: Change): string {
	const { Event, Severity, Subject, Text, Advice } = change;
	if (Event === "ended") return formatEndedProblem(change);
	if (Event === "removed") return `Removed: route ${Subject.Name} no longer exists, so it is not served or watched`;

	const lines = [`${Severity === "failure" ? "Failure" : "Warning"}: ${Text}`];
	if (Event === "flapping")
		lines.push("  This problem is flapping, so it will be reported as ended only after 30 quiet minutes.");
	if (Advice) lines.push(`  Next: ${Advice}`);
	return lines.join("\n");
}

/**
 * The phrase with which the text of each route or service problem describes its state, and the same phrase in the past
 * tense. These must match the texts in status/rules.
 */
const pastStates: Readonly<Partial<Record<Problem["Code"], readonly [present: string, past: string]>>> = {
	"route-down": [" is down", " was down"],
	"route-refused": [" is refused", " was refused"],
	"route-degraded": [" has a problem", " had a problem"],
	"service-down": [" is down", " was down"],
	"service-degraded": [" is degraded", " was degraded"],
	"service-starting": [" is starting", " was starting"],
};

/**
 * Describes a problem that has ended and how long it lasted, by putting its text into the past tense: "service web is
 * down: CAUSE" becomes "service web was down for 5 minutes". The cause is quoted verbatim, because it may be the output
 * of a check.
 */
function formatEndedProblem({ Code, Subject, Since, Until = "", Text }: Change): string {
	const lastedMs = Date.parse(Until) - Date.parse(Since);
	const lasted = lastedMs >= 0 ? ` for ${describeDuration(lastedMs)}` : "";

	const [present, past] = pastStates[Code] ?? [];
	const [, state = "", cause] = /^(.*?)(?:: (.*))?$/s.exec(Text) ?? [];
	if (present === undefined || !state.endsWith(present))
		return `Ended: ${Subject.Kind} ${Subject.Name} had a problem${lasted}\n  The message was: ${Text}`;

	const summary = `Ended: ${state.slice(0, -present.length)}${past}${lasted}`;
	return cause === undefined ? summary : `${summary}\n  The cause was: ${cause}`;
}

/** Joins `headerLines` and as many changes as fit into `bytesMax`. */
function formatBody(
	headerLines: readonly string[],
	message: Message,
	bytesMax: number,
	escapeLine = (line: string) => line,
): string {
	const { Changes, LeftOut } = message;
	const lines = headerLines.map(escapeLine);
	if (Changes.length === 0) lines.push("This is a test. Messages about problems will arrive here.");

	let omittedCount = Changes.length + LeftOut;
	for (const change of Changes) {
		const entry = escapeLine(formatChange(change));
		if (Buffer.byteLength([...lines, entry].join("\n")) > bytesMax - lastLineBytes) break;
		lines.push(entry);
		omittedCount--;
	}

	if (omittedCount > 0) lines.push(`and ${omittedCount} more; run "disco status" to list the current problems`);
	return lines.join("\n");
}
