import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it } from "vitest";
import { type Change, formatPayload } from "./message.ts";
import { parseReceivers } from "./receivers.ts";
import { sendMessage } from "./send.ts";

it.each([
	["", []],
	['"https://ntfy.sh/a/, https://hooks.slack.com/services/T/B/x,"\r\n', ["ntfy", "slack"]],
	["https://discord.com/api/webhooks/1/x\nhttps://notdiscord.com/x", ["discord", "json"]],
	["ntfy+http://a.test/t?tags=a,b,Slack:https://a.test/x,json+https://ntfy.sh/x", ["ntfy", "slack", "json"]],
	["https://a.test/x,https://a.test/x", ["json"]],
	["failures+https://ntfy.sh/a,failures+slack+https://a.test/x", ["ntfy", "slack"]],
])("recognises the receivers in %j", (text, kinds) => {
	expect(parseReceivers(text).map(({ kind }) => kind)).toEqual(kinds);
});

it.each([
	"ntfy.sh/SECRET",
	"https://a.test/x,ntfy.sh/SECRET",
	"SECRET+https://a.test/",
	"ftp://a.test/SECRET",
	"https://u:SECRET@ntfy.sh",
	Array.from({ length: 11 }, (_, at) => `https://a.test/SECRET${at}`).join(),
])("refuses wrong URLs without repeating them (%#)", (text) => {
	expect(() => parseReceivers(text)).toThrow(/^DISCO_NOTIFY: (?!.*SECRET)/);
});

it("keeps messages within each receiver's size, and markup as text", () => {
	const Text = `<!channel> @everyone \`\`\` ${"&語".repeat(100)}`;
	const change: Change = {
		Event: "began",
		Code: "route-down",
		Severity: "failure",
		Subject: { Kind: "route", Name: "a" },
		Since: "",
		Text,
	};
	const message = { Node: "büro", Changes: Array.from({ length: 200 }, () => change), LeftOut: 5 };
	const ntfy = formatPayload("ntfy", message);

	expect(Buffer.byteLength(ntfy.body)).toBeLessThan(4_096);
	expect(ntfy.body).toContain(`and ${205 - (ntfy.body.match(/^Failure/gm)?.length ?? 0)} more`);
	expect(ntfy.headers).toMatchObject({ Title: "disco on b?ro: 200 problems began", Priority: "high" });
	expect(JSON.parse(formatPayload("slack", message).body)).toMatchObject({
		text: expect.stringMatching(/^[^<>]{1000,4000}$/),
		mrkdwn: false,
	});
	expect(JSON.parse(formatPayload("discord", message).body)).toMatchObject({
		content: expect.stringMatching(/^```[^`]{500,1994}```$/),
		allowed_mentions: { parse: [] },
	});
});

it.each([
	[429, { "Retry-After": "30" }, "", 30_000],
	[429, {}, '{"retry_after": 1.5}', 1_500],
	[429, { "Retry-After": "99999999" }, "", 3_600_000],
	[503, {}, "", 0],
	[404, {}, "no /SECRET", undefined],
	[302, { Location: "/other" }, "", undefined],
])("status %i with %j %s means a wait of %s ms", async (status, headers, body, waitMs) => {
	const server = createServer((_request, response) => response.writeHead(status, headers).end(body));
	await once(server.listen(0, "127.0.0.1"), "listening");
	const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/SECRET`;
	const failure = await sendMessage(
		{ kind: "json", url, name: "" },
		{ Node: "n", Changes: [], LeftOut: 0 },
		{ signal: new AbortController().signal },
	);
	server.close();
	expect(failure).toEqual({ reason: expect.stringMatching(`status ${status}(?!.*SECRET)`), waitMs });
});

it.each([
	[
		"route-down",
		"route tcp://:80 of service a is down: the disk is down",
		"Ended: route tcp://:80 of service a was down for 4 minutes\n  The cause was: the disk is down",
	],
	["crash-loop", "a keeps crashing", "Ended: tool a had a problem for 4 minutes\n  The message was: a keeps crashing"],
] as const)("the end of %s is in the past tense, with its duration", (Code, Text, expected) => {
	const times = { Since: "2030-01-01T10:00:00Z", Until: "2030-01-01T10:04:00Z" };
	const change = { Event: "ended", Code, Severity: "failure", Subject: { Kind: "tool", Name: "a" }, Text } as const;

	expect(formatPayload("ntfy", { Node: "m1", Changes: [{ ...change, ...times }], LeftOut: 0 }).body).toBe(expected);
});
