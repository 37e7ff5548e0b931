import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { parseSessions, readSessions, type Session } from "./sessions.ts";

/** Returns a dump with the Runtime API's own stream, a TCP connection, and an upload that has sent 100,058 bytes. */
const readDump = (version: string) =>
	readFileSync(new URL(`recorded-sessions/${version}.txt`, import.meta.url), "utf8");

function readFields(session: Session) {
	const { isFromClient, backend, server, serverAddress, serverState, retries, status, awaitsResponse } = session;
	const identity = `${session.pointer} ${session.serial}`;
	const progress = { serverState, retries, status, awaitsResponse, receivedBytes: session.receivedBytes };
	return { identity, isFromClient, backend, server, serverAddress, ...progress };
}

it.each(["2.6", "3.2", "3.4"])("reads the streams of HAProxy %s", (version) => {
	const streams = parseSessions(readDump(version)).map(readFields);
	const connected = { identity: expect.stringMatching(/^0x\w+ \d+$/), serverAddress: "127.0.0.1:3000", retries: 0 };

	expect(streams.sort((a, b) => a.receivedBytes - b.receivedBytes)).toMatchObject([
		{ ...connected, isFromClient: true, backend: "t", status: undefined, awaitsResponse: false, receivedBytes: 2 },
		{ isFromClient: false, backend: "<NONE>", serverAddress: undefined, status: undefined },
		{ ...connected, server: "a.link-1", serverState: "EST", status: -1, awaitsResponse: true, receivedBytes: 100_058 },
	]);
});

it.each([
	"id",
	"frontend",
	"listener",
	"backend",
	"server",
	"addr",
	"scb",
	"state",
	"conn_retries",
	"txn",
	"status",
	"rsp.st",
	"in",
])("fails if the field %s is missing", (field) => {
	const dump = readDump("3.4").replaceAll(` ${field}=`, " other=");
	expect(() => parseSessions(dump).map(readFields)).toThrow(expect.objectContaining({ code: "HAPROXY_ANSWER" }));
});

it.each([
	["<NEVER>", true],
	["1m5s", true],
	["1s", true],
	["0s", false],
	["<PAST>", false],
])("an attempt that expires in %s can last another second: %s", (time, expected) => {
	const [session] = parseSessions(readDump("3.2").replace("conn_exp=<NEVER>", `conn_exp=${time}`));
	expect(session?.canConnectForASecond).toBe(expected);
});

it("fails for a reply that is not a dump, but not for an empty one", () => {
	expect(() => parseSessions("Permission denied\n\n")).toThrow(expect.objectContaining({ code: "HAPROXY_ANSWER" }));
	expect(parseSessions("\n")).toEqual([]);
});

/** Returns a worker that gives these replies. A digit stands for a stream, and `*` for one that HAProxy has skipped. */
function scriptedWorker(dumps: readonly string[], shortLists: readonly string[]) {
	const remaining = { "show sess all": [...dumps], "show sess": [...shortLists] } as Record<string, string[]>;
	const line = (stream: string) =>
		stream === "*" ? "  *** session terminated while we were watching it ***\n" : `0x${stream}: id=${stream}\n`;

	return async (command: string) => {
		const reply = remaining[command]?.shift();
		if (reply === undefined) throw new Error(`unexpected command: ${command}`);
		return `${[...reply].map(line).join("")}\n`;
	};
}

it.each([
	["a complete dump is read once", ["123"], [], "123"],
	["a skipped stream is in the next dump", ["1*3", "123"], ["123"], "123"],
	["two incomplete dumps complement each other", ["1*34", "12*4"], ["1234", "1234"], "1234"],
	["a stream can be skipped twice", ["1*3", "1*3", "2*"], ["123", "123", "123"], "123"],
	["streams that have ended are not awaited or returned", ["1*3", "1*"], ["123", "1"], "1"],
	["streams that begin later are not awaited", ["1*3", "12*"], ["123", "1239"], "123"],
])("%s", async (_, dumps, shortLists, expected) => {
	const sessions = await readSessions(scriptedWorker(dumps, shortLists));
	expect(sessions.map(({ serial }) => serial).sort()).toEqual([...expected]);
});

it("fails if a stream is missing from every dump", async () => {
	const worker = scriptedWorker(Array(6).fill("1*3"), Array(6).fill("123"));
	await expect(readSessions(worker)).rejects.toMatchObject({ code: "HAPROXY_ANSWER" });
});
