import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { signalProcess } from "../../lib/process/group.ts";
import { readProcess } from "../../lib/process/process-table.ts";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { findProcesses } from "../support/balancer.ts";
import { busyboxDirectory, findProgram } from "../support/busybox.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";

/** Tests the script in the README's second command on systems without `flock` or a full `ps`. */

const isAlive = (pid: number) => readProcess(pid)?.isAlive === true;

async function prepare(shell: string, { offersPorts = false } = {}) {
	const cwd = mkdtempSync(join(tmpdir(), "disco-reload-"));
	const host = newHost();
	const port = await freePort(host);
	const global = offersPorts ? "global\n\tstats socket unix@haproxy.sock expose-fd listeners\n" : "";
	const configure = (bind = `${host}:${port}`) =>
		writeFileSync(
			join(cwd, "haproxy.cfg"),
			`${global}frontend web\n\tmode http\n\ttimeout client 5s\n\tbind ${bind}\n`,
		);
	configure();

	const bin = busyboxDirectory(["haproxy"]);
	for (const name of shell === "dash" ? ["ps", "flock"] : ["flock"]) rmSync(join(bin, name), { force: true });
	if (shell === "dash") symlinkSync(findProgram("flock"), join(bin, "flock"));
	const program = shell === "dash" ? findProgram("dash") : join(bin, "sh");

	const pids: number[] = [];
	onTestFinished(() => {
		for (const pid of [...pids, ...findProcesses("haproxy", cwd)]) signalProcess(pid, "SIGKILL");
		rmSync(cwd, { recursive: true });
	});

	async function reload(): Promise<number> {
		await succeed(program, [resolve("examples/haproxy/reload")], { cwd, env: { PATH: bin } });
		const pid = Number(readFileSync(join(cwd, "haproxy.pid"), "utf8"));
		pids.push(pid);
		return pid;
	}
	return {
		cwd,
		bin,
		host,
		port,
		configure,
		reload,
		run: () => outcome(program, [resolve("examples/haproxy/reload")], { cwd, env: { PATH: bin } }),
		startByHand: () => outcome("sh", ["-c", "haproxy -D -f haproxy.cfg >hand.log 2>&1"], { cwd, env: { PATH: bin } }),
		ask: async () => (await fetch(`http://${host}:${port}/`, { headers: { connection: "close" } })).status,
		hasOneProcess: () => eventually("one HAProxy", () => findProcesses("haproxy", cwd).length === 1),
	};
}

test.each(["dash", "BusyBox"])("with %s, a reload ends the previous HAProxy", async (shell) => {
	const { reload } = await prepare(shell);

	const first = await reload();
	const second = await reload();

	await eventually("the end of the first HAProxy", () => !isAlive(first));
	expect(isAlive(second)).toBe(true);
});

test.each(["dash", "BusyBox"])("with %s, a reload finds its own HAProxy without the pid file", async (shell) => {
	const [{ cwd, reload }, neighbour] = [await prepare(shell), await prepare(shell)];
	const [first, other] = [await reload(), await neighbour.reload()];
	rmSync(join(cwd, "haproxy.pid"));

	const second = await reload();
	await eventually("the end of the first HAProxy", () => !isAlive(first));
	expect([second, other].map(isAlive)).toEqual([true, true]);
});

test("a reload finds the previous HAProxy if the pid file is empty", async () => {
	const { cwd, reload } = await prepare("dash");
	const first = await reload();
	writeFileSync(join(cwd, "haproxy.pid"), "");

	await reload();
	await eventually("the end of the first HAProxy", () => !isAlive(first));
});

test("a reload succeeds if the previous HAProxy ends while the new one starts", async () => {
	const { bin, reload } = await prepare("dash");
	const first = await reload();

	const endFirst = `kill -9 ${first}; while [ -d /proc/${first} ]; do sleep 0.1; done`;
	rmSync(join(bin, "haproxy"));
	writeFileSync(join(bin, "haproxy"), `#!/bin/sh\n${endFirst}\nexec ${findProgram("haproxy")} "$@"\n`, { mode: 0o755 });

	expect(isAlive(await reload())).toBe(true);
});

test.each(["dash", "BusyBox"])("with %s, a reload kills a frozen HAProxy, which would keep its port", async (shell) => {
	const { reload } = await prepare(shell);
	const first = await reload();
	signalProcess(first, "SIGSTOP");

	const second = await reload();
	await eventually("the end of the first HAProxy", () => !isAlive(first));
	expect(isAlive(second)).toBe(true);
});

test("another program with the saved process ID gets no signal", async () => {
	const { cwd, reload } = await prepare("dash");
	const other = spawn("sleep", ["1000"]);
	onTestFinished(() => void other.kill("SIGKILL"));
	const ended = new Promise((resolve) => other.once("exit", (_, signal) => resolve(signal)));

	writeFileSync(join(cwd, "haproxy.pid"), `${other.pid}\n`);
	await reload();

	other.kill("SIGTERM");
	expect(await ended).toBe("SIGTERM");
});

test.each(["dash", "BusyBox"])("with %s, reloads at the same time leave one HAProxy", async (shell) => {
	const { run, hasOneProcess } = await prepare(shell);
	const results = await Promise.all([run(), run(), run(), run()]);

	expect(results.map(({ exitCode }) => exitCode)).toEqual([0, 0, 0, 0]);
	await hasOneProcess();
});

test("without flock, a killed reload does not block the next one", async () => {
	const { cwd, reload } = await prepare("BusyBox");
	symlinkSync(`${spawnSync("true").pid}`, join(cwd, "reload.owner"));
	expect(isAlive(await reload())).toBe(true);
});

test.each(["dash", "BusyBox"])("with %s, a reload ends an HAProxy that the pid file misses", async (shell) => {
	const { reload, startByHand, hasOneProcess } = await prepare(shell);
	await reload();
	expect(await startByHand()).toMatchObject({ exitCode: 0 });

	await reload();
	await hasOneProcess();
});

test("a reload finds an HAProxy that has left its working directory, and spares the one in a stale pid file", async () => {
	const [{ cwd, bin, reload }, neighbour] = [await prepare("dash"), await prepare("dash")];
	rmSync(join(bin, "haproxy"));
	const leaving = `#!/bin/sh\ncd /\nexec ${findProgram("haproxy")} -D -f "${cwd}/haproxy.cfg" -p "$5"\n`;
	writeFileSync(join(bin, "haproxy"), leaving, { mode: 0o755 });
	const [first, other] = [await reload(), await neighbour.reload()];
	writeFileSync(join(cwd, "haproxy.pid"), `${other}\n`);

	await reload();
	await eventually("the end of the first HAProxy", () => !isAlive(first));
	expect(isAlive(other)).toBe(true);
});

test.each([
	["in its text", (port: number) => `${port}`],
	["in a range", (port: number) => `${port}-${port}`],
])("HAProxy starts and reloads if the file binds a port twice %s", async (_, spell) => {
	const { host, port, configure, reload, hasOneProcess, ask } = await prepare("dash", { offersPorts: true });
	configure(`${host}:${port}\n\tbind ${host}:${spell(port)}`);
	await reload();
	await reload();
	await hasOneProcess();
	expect(await ask()).toBe(503);
});

test("a second HAProxy cannot open the port, and reloads go on working", async () => {
	const { reload, startByHand, hasOneProcess, ask } = await prepare("dash", { offersPorts: true });
	await reload();
	await reload();
	expect(await startByHand()).toMatchObject({ exitCode: 1 });

	await reload();
	await hasOneProcess();
	expect(await ask()).toBe(503);
});

test.each([
	["dash", "has lost its socket"],
	["BusyBox", "is frozen"],
	["BusyBox", "is in a replaced directory"],
	["dash", "has the port with other options"],
])("with %s, a reload gets the port from an HAProxy that %s", async (shell, mishap) => {
	const { cwd, host, port, configure, reload, ask } = await prepare(shell, { offersPorts: true });
	await reload();
	const first = await reload();

	if (mishap === "has lost its socket") rmSync(join(cwd, "haproxy.sock"));
	else if (mishap === "is frozen") signalProcess(first, "SIGSTOP");
	else if (mishap === "has the port with other options") configure(`${host}:${port} interface lo`);
	else {
		renameSync(cwd, `${cwd}.old`);
		onTestFinished(() => rmSync(`${cwd}.old`, { recursive: true }));
		cpSync(`${cwd}.old`, cwd, { recursive: true, filter: (path) => !path.endsWith(".sock") });
	}

	await reload();
	await eventually("the end of the first HAProxy", () => !isAlive(first));
	expect(await ask()).toBe(503);
});

test("a port that another program has does not pause the running HAProxy", async () => {
	const { bin, cwd, host, port, configure, reload, run, ask } = await prepare("dash", { offersPorts: true });
	const first = await reload();
	const taken = createServer();
	const otherPort = await freePort(host);
	await once(taken.listen(otherPort, host), "listening");
	onTestFinished(() => void taken.close());

	configure(`${host}:${port},${host}:${otherPort}`);
	rmSync(join(bin, "haproxy"));
	const recording = `#!/bin/sh\necho "$@" >>starts\nexec ${findProgram("haproxy")} "$@"\n`;
	writeFileSync(join(bin, "haproxy"), recording, { mode: 0o755 });
	const { exitCode, stderr } = await run();

	expect([exitCode, isAlive(first), await ask()]).toEqual([1, true, 503]);
	expect(stderr).toContain("cannot bind socket");
	expect(readFileSync(join(cwd, "starts"), "utf8")).not.toContain("-sf");
});
