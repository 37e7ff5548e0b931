import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type HaproxySystem, nodeHaproxySystem } from "../../edge/haproxy/system.ts";
import { errorCode } from "../../lib/errors.ts";
import { HaproxyClient, HaproxyMaster, ignoreNoReply, nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import {
	backendCountersCommand,
	countersCommand,
	mapText,
	parseCounters,
	parseServers,
	RuntimeCertificates,
} from "../../template/haproxy/index.ts";
import { parseBackends, parseInfo } from "../../template/haproxy/parse-replies.ts";
import { writeCertificate } from "../../test/routes/support.ts";
import { programPath } from "../../test/support/tools.ts";
import { haproxyCommand } from "../proxy/built-in.ts";
import { routePaths } from "../proxy/files.ts";
import { readUndeliveredRequests } from "../proxy/retrying-requests.ts";
import { Host } from "./model/host.ts";

type Paths = ReturnType<typeof routePaths>;

/** The model or the real HAProxy. */
interface Subject {
	readonly system: HaproxySystem;
	readonly client: HaproxyClient;
	readonly breakFile: (isBroken: boolean) => void;
	/** Opens a request that stays in progress, and returns a function that ends it. */
	readonly holdRequest: () => () => void;
}

const { signal } = new AbortController();
const timeoutMs = 30_000;
const map = new Map([["http://shop/", "route_1"]]);
const backends = `backend route_1
	retries 300
	server hold 127.0.0.1:1 backup
	server a 127.0.0.1:2 weight 1 disabled
backend route_2
	server b 127.0.0.1:3 weight 0 check
`;

function model(paths: Paths, pem: string): Subject {
	const certificates = new Map([[`${paths.certificates}/a.pem`, { filter: "a.test", pem }]]);
	let isBroken = false;
	const disk = { config: backends, map, certificates };
	const host = new Host({ clock: nodeClock, disk, paths, durationMs: () => 5, refusesFile: () => isBroken });

	const client = new HaproxyClient(nodeClock, (...request) => {
		const timer = nodeClock.after(0, () => host.deliver(...request));
		return () => timer.cancel();
	});
	const holdRequest = () => {
		const [worker] = host.workers;
		const stream = { backend: "route_1", retries: 1 };
		worker?.streams.add(stream);
		return () => {
			worker?.streams.delete(stream);
			host.reap();
		};
	};
	return { system: host, client, holdRequest, breakFile: (value) => (isBroken = value) };
}

function real(paths: Paths, pem: string): Subject {
	const config = `global
	stats socket ${paths.socket} level admin expose-fd listeners
defaults
	mode http
	option abortonclose
	timeout connect 1s
	timeout client 1m
	timeout server 1m
frontend web
	bind unix@${paths.run}/http.sock
	bind unix@${paths.run}/https.sock ssl crt-list ${paths.certificateList} strict-sni
	use_backend %[str(http://shop/),map_beg(${paths.map})]
${backends}`;
	const breakFile = (isBroken: boolean) =>
		writeFileSync(join(paths.run, "cfg"), config + (isBroken ? "\twrong\n" : ""));

	breakFile(false);
	writeFileSync(paths.map, mapText(map));
	writeFileSync(`${paths.certificates}/a.pem`, pem);
	writeFileSync(paths.certificateList, `${paths.certificates}/a.pem a.test\n`);

	const holdRequest = () => {
		const socket = connect(`${paths.run}/http.sock`).on("error", () => socket.destroy());
		socket.write("GET / HTTP/1.1\r\nHost: shop\r\n\r\n");
		return () => void socket.destroy();
	};
	return { system: nodeHaproxySystem, client: nodeHaproxyClient, breakFile, holdRequest };
}

/** Returns every kind of command that the driver and the fence send, including ones that HAProxy rejects. */
function commands({ map, certificateList: list, certificates }: Paths, pem: string): readonly string[] {
	const [a, b] = [`${certificates}/a.pem`, `${certificates}/b.pem`];
	const set = (file: string) => `set ssl cert ${file} <<\n${pem}\n`;
	const add = `add ssl crt-list ${list} <<\n${b} b.test\n`;

	return [
		...["show info", "show backend", "show servers state", "show servers state missing"],
		"experimental-mode on; set var proc.has_successor bool(true)",
		...["add server route_2/c 127.0.0.1:4 weight 2 check", "add server route_2/c 127.0.0.1:4 weight 2"],
		...["show servers state route_2", "enable health route_2/c", "set server route_2/c state ready"],
		...["set server route_2/c weight 3", "set server route_2/c addr 127.0.0.1 port 5", "show servers state"],
		...["del server route_2/c", "set server route_2/c state maint", "del server route_2/c"],
		...["set server route_2/c state maint", "set server missing/c state maint"],
		["route_2/c", "route_2/b", "missing/c", "route_2/b"].map((name) => `set server ${name} state maint`).join("; "),
		"set server route_2/b state ready",
		...[`add map ${map} http://blog/ route_2`, `set map ${map} http://blog/ unavailable`, `show map ${map}`],
		...[`del map ${map} http://blog/`, `del map ${map} http://blog/`, `set map ${map} http://blog/ route_2`],
		...[set(b), add, `new ssl cert ${b}`, `new ssl cert ${b}`, add, set(b), set(b), set(a), `commit ssl cert ${a}`],
		...[`abort ssl cert ${a}`, `commit ssl cert ${b}`, `commit ssl cert ${b}`, `abort ssl cert ${b}`, add],
		...[`show ssl crt-list ${list}`, `del ssl cert ${b}`, `del ssl crt-list ${list} ${b}`, `del ssl cert ${b}`],
		...[`del ssl cert ${b}`, set(a), `abort ssl cert ${a}`],
	];
}

/** Returns what our code reads from a reply. For a message, that is how it begins and whether it reports success. */
function interpretReply(command: string, reply: string): unknown {
	if (command === "show info") return parseInfo(reply).stopping;
	if (command === "show backend") return parseBackends(reply);
	if (command.startsWith("show map")) return reply.replace(/^0x\w+/gm, "");
	if (command.startsWith("show ssl") || command.includes("; ")) return reply;
	if (command.includes(" addr ")) return /^IP changed|^no need to change the addr|^port changed/.test(reply);
	if (!reply.startsWith("1\n"))
		return [reply.split(/\s/, 3).join(" ").replace(/[.]+$/, ""), reply.includes("Success!")];

	const rows = reply.split("\n").slice(2);
	const fenceColumns = rows.map((row) => [1, 3, 4, 18].map((at) => row.split(" ")[at]));
	return [parseServers(reply), fenceColumns];
}

/** Starts, changes, reloads and stops HAProxy, and returns all observations. */
async function observe({ system, client, breakFile, holdRequest }: Subject, paths: Paths, pem: string) {
	const seen: unknown[] = [];
	const ask = (command: string) => client.ask({ path: paths.socket }, command, timeoutMs);
	const master = new HaproxyMaster(client, paths.master);

	let hasExited = false;
	const argv = haproxyCommand({
		program: programPath("haproxy-3.2"),
		file: join(paths.run, "cfg"),
		master: paths.master,
	});
	const pid = await system.spawn({ argv, env: {} }, true, () => (hasExited = true));
	onTestFinished(() => void (hasExited || system.signal(pid, "SIGKILL")));
	const status = async () => ({ ...(await master.settled({ timeoutMs, signal, pid })), pid: 0 });
	seen.push(await status());

	for (const command of commands(paths, pem))
		seen.push([command.split("\n")[0], interpretReply(command, await ask(command))]);

	// A transaction that was left open does not block other certificates.
	await ask(`set ssl cert ${paths.certificates}/a.pem <<\n${pem}\n`);
	const list = new RuntimeCertificates(paths.certificateList, async (command) => (await ask(command)).trim());
	await list.set(`${paths.certificates}/c.pem`, "c.test", pem);

	const openRequests = async (command = countersCommand) =>
		parseCounters(await ask(command)).filter(({ server }) => !server);

	// A request that is being retried can be found and ended.
	const endRefusedRequest = holdRequest();
	const listRetried = async () => (await readUndeliveredRequests(ask)).filter(({ retries }) => retries);
	await expect.poll(listRetried).toMatchObject([{ backend: "route_1", isAcrossLink: false }]);
	for (const { pointer } of await listRetried()) seen.push(await ask(`shutdown session ${pointer}`));
	await expect.poll(() => openRequests(backendCountersCommand("route_1"))).toMatchObject([{ open: 0 }]);
	endRefusedRequest();

	const endRequest = holdRequest();
	await expect.poll(async () => (await openRequests()).map(({ open }) => open)).toEqual([1, 0]);

	// A reload discards all changes, keeps the request in the old worker, and opens the master socket at its original
	// path.
	const moved = `${paths.master}.moved`;
	system.move(paths.master, moved);
	await client.askMaster(moved, "reload", timeoutMs).catch(ignoreNoReply);
	seen.push(await status(), await system.accepts(moved), await master.countOpenStreams());
	seen.push((await master.oldWorkers(timeoutMs)).length, await ask(`show ssl crt-list ${paths.certificateList}`));

	breakFile(true);
	seen.push(await master.reload(signal).catch(errorCode), await status(), await ask("show backend"));
	breakFile(false);
	seen.push(await master.reload(signal), await status());

	// A second master takes the sockets with -x. If it stops first, the first one still accepts connections on them.
	let hasSecondExited = false;
	system.move(paths.master, moved);
	const takeover = { argv: argv.toSpliced(1, 0, "-x", paths.socket), env: {} };
	const secondPid = await system.spawn(takeover, true, () => (hasSecondExited = true));
	onTestFinished(() => void (hasSecondExited || system.signal(secondPid, "SIGKILL")));
	await master.settled({ timeoutMs, signal, pid: secondPid });
	system.signal(secondPid, "SIGUSR1");
	await expect.poll(() => hasSecondExited).toBe(true);
	seen.push(await ask("show backend"));

	system.signal(pid, "SIGUSR1");
	await expect.poll(() => system.accepts(paths.socket)).toBe(false);
	seen.push(hasExited);
	endRequest();
	await expect.poll(() => hasExited).toBe(true);
	return seen;
}

test("the model replies like HAProxy 3.2", async () => {
	const directory = mkdtempSync(join(tmpdir(), "disco-model-"));
	onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
	const paths = routePaths(directory);
	mkdirSync(paths.certificates, { recursive: true });
	const { cert, key } = writeCertificate(directory, ["a.test"]);
	const pem = `${cert.trim()}\n${key.trim()}`;

	const expected = await observe(real(paths, pem), paths, pem);
	expect(await observe(model(paths, pem), paths, pem)).toEqual(expected);
});
