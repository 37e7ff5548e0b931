import { afterAll, beforeAll, expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { startAgent, type TestAgent } from "./support.ts";

/**
 * Registers checks with all kinds of mistakes that people and scripts make. None of them may crash the agent or delay
 * its responses.
 */
const host = newHost();
let agent: TestAgent;

beforeAll(async () => {
	agent = await startAgent(host, { args: ["-enable-script-checks"] });
});
afterAll(() => agent.kill("SIGKILL"));

const long = "x".repeat(60_000);
const addresses = [
	"",
	" ",
	"\0",
	"a\nb:80",
	"logs.internal.invalid:514",
	"127.0.0.1:0",
	"127.0.0.1:99999",
	"127.0.0.1:-1",
	"::1:80",
	"[::1]",
	"[::1%nothing]:80",
	"user:secret@127.0.0.1:1",
	`${long}:80`,
	"läuft.invalid:80",
	"a..b:80",
	"255.255.255.255:80",
	"0.0.0.0:1",
	"unix:///nothing",
];
const urls = [
	...addresses,
	...addresses.map((address) => `http://${address}/`),
	"https://127.0.0.1:1/",
	"http://",
	"http:///",
	"ftp://127.0.0.1/",
	"file:///etc/passwd",
	"http://127.0.0.1:1/\r\nX: y",
	"http://user:sec/ret@127.0.0.1:1/",
	"http://%zz/",
];

const checks: readonly Readonly<Record<string, unknown>>[] = [
	...["TCP", "UDP", "GRPC", "H2PING"].flatMap((kind) => addresses.map((address) => ({ [kind]: address }))),
	...["\0", "a b", "-h", "../..", long].map((OSService) => ({ OSService })),
	...addresses.map((address) => ({ TCP: address, TCPUseTLS: true, TLSServerName: "\0" })),
	...addresses.map((address) => ({ GRPC: `${address}/${long}`, GRPCUseTLS: true, TLSServerName: address })),
	...urls.map((url) => ({ HTTP: url })),
	...["", "NO METHOD", "CONNECT", "\0", "läuft", long].map((Method) => ({ HTTP: "http://127.0.0.1:1/", Method })),
	...[
		{ "": ["a"] },
		{ "a b": ["c"] },
		{ a: ["b\r\nc: d"] },
		{ a: ["\0"] },
		{ a: [long] },
		{ Host: [] },
		{ Host: ["\n"] },
	].map((Header) => ({ HTTP: "http://127.0.0.1:1/", Header })),
	...[[""], ["", "a"], ["\0"], ["true", "\0"], ["/nonexistent"], ["/"], ["true", long.repeat(4)], ["kill -9 $$"]].map(
		(Args) => ({
			Args,
		}),
	),
	...["\0", "../..", "a b", long].map((DockerContainerID) => ({ DockerContainerID, Args: ["true"] })),
	...["", "0s", "-1s", "1ns", "soon", "\0", "99999999999h", 0, -1, 1e300, null].map((Interval) => ({
		TCP: "127.0.0.1:1",
		Interval,
	})),
	...["-1s", "1ns", "99999999999h"].map((Timeout) => ({ HTTP: "http://127.0.0.1:1/", Timeout })),
	...["1ns", "99999999999h"].map((TTL) => ({ TTL, Interval: "" })),
	{ AliasNode: "\0", Interval: "" },
	{ AliasService: "a\nb", Interval: "" },
	{ HTTP: "http://127.0.0.1:1/", OutputMaxSize: 1e15 },
	{ HTTP: "http://127.0.0.1:1/", SuccessBeforePassing: -1 },
];

it("keeps responding, whatever checks are registered", async () => {
	let registered = 0;
	const register = async (check: (typeof checks)[number], at: number) => {
		const id = `odd-${at}`;
		const response = await fetch(`http://${agent.httpAddress}/v1/agent/check/register`, {
			method: "PUT",
			body: JSON.stringify({ ID: id, Name: id, Interval: "10s", Timeout: "200ms", ...check }),
		});
		expect([200, 400], `${JSON.stringify(check).slice(0, 200)}: ${await response.text()}`).toContain(response.status);
		if (response.status === 200) registered++;
	};

	await Promise.all(checks.map(register));
	// As in Consul, most are accepted, so their probes really run.
	expect(registered).toBeGreaterThan(checks.length / 2);

	await eventually("every check that is probed has a result", async () => {
		expect(agent.child.exitCode).toBeNull();
		const all = Object.values(await agent.client.agent.checks());
		return all.every(({ Type, Output }) => ["ttl", "alias"].includes(Type) || Output !== "");
	});

	const shown = await (await fetch(`http://${agent.httpAddress}/v1/agent/checks`)).text();
	const leaks = `${shown}${agent.output()}`.match(/.{0,80}(?:secret|sec\/ret|unhandled).{0,80}/g) ?? [];
	expect(leaks).toEqual([]);
	expect(Math.max(...shown.split("\n").map((line) => line.length))).toBeLessThan(10_000);
});
