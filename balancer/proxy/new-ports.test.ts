import { expect, test } from "vitest";
import { DiscoError } from "../../lib/errors.ts";
import { newPortProblem } from "./new-ports.ts";

const host = "127.0.0.1";
const bound = (frontends: Readonly<Record<number, string>>) =>
	new Map(Object.entries(frontends).map(([port, frontend]) => [Number(port), { host, frontend }]));
const loaded = { 80: "http", 443: "https" };

const taken = /another program .* port 5432$/;
const unknown = /port 5432 .* not confirmed/;
const timeout = new DiscoError("COMMAND_TIMEOUT", "no reply");

test.each<[string, Record<number, string>, Record<number, string>, string | Error, RegExp | undefined]>([
	["HAProxy has loaded all of them", {}, {}, "", undefined],
	["a new one is free", { 5432: "db" }, {}, "", undefined],
	["only this process may not open it", { 25: "mail" }, { 25: "EACCES" }, "", undefined],
	["another program has it", { 5432: "db" }, { 5432: "EADDRINUSE" }, "http", taken],
	["the one after a free one is taken", { 25: "mail", 5432: "db" }, { 5432: "EADDRINUSE" }, "", taken],
	["HAProxy already has its new frontend", { 5432: "db" }, { 5432: "EADDRINUSE" }, "db", undefined],
	[
		"HAProxy has one, but not the next",
		{ 25: "mail", 5432: "db" },
		{ 25: "EADDRINUSE", 5432: "EADDRINUSE" },
		"mail",
		taken,
	],
	["a loaded frontend gets one that is taken", { 5432: "https" }, { 5432: "EADDRINUSE" }, "https", taken],
	["it is taken, and HAProxy does not reply", { 5432: "db" }, { 5432: "EADDRINUSE" }, timeout, unknown],
])("a configuration may load only if its ports can be opened: %s", async (_, added, failures, frontend, expected) => {
	const inUse: Record<number, string> = { 80: "EADDRINUSE", 443: "EADDRINUSE", ...failures };
	const listeningFailure = async (address: string, port: number) => (address === host ? inUse[port] : undefined);
	const ask = async () => {
		if (frontend instanceof Error) throw frontend;
		return `# pxname,svname\n${frontend},FRONTEND\n`;
	};

	const proxy = { ask, knowsBackend: () => undefined };
	const problem = await newPortProblem(bound({ ...loaded, ...added }), bound(loaded), proxy, { listeningFailure });
	expect(problem).toEqual(expected && expect.stringMatching(expected));
});
