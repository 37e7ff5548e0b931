import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { signalProcess } from "../../lib/process/group.ts";
import { readProcess } from "../../lib/process/process-table.ts";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { busyboxDirectory, findProgram } from "../support/busybox.ts";
import { eventually, succeed } from "../support/programs.ts";

/** Tests the script in the README's second command on systems where `ps` is missing or lacks `-p`. */

const isAlive = (pid: number) => readProcess(pid)?.isAlive === true;

async function prepare(shell: string) {
	const cwd = mkdtempSync(join(tmpdir(), "disco-reload-"));
	const host = newHost();
	const bind = `${host}:${await freePort(host)}`;
	writeFileSync(join(cwd, "haproxy.cfg"), `frontend web\n\tmode http\n\ttimeout client 5s\n\tbind ${bind}\n`);

	const bin = busyboxDirectory(["haproxy"]);
	if (shell === "dash") rmSync(join(bin, "ps"));
	const program = shell === "dash" ? findProgram("dash") : join(bin, "sh");

	const pids: number[] = [];
	onTestFinished(() => {
		for (const pid of pids) signalProcess(pid, "SIGKILL");
		rmSync(cwd, { recursive: true });
	});

	async function reload(): Promise<number> {
		await succeed(program, [resolve("examples/haproxy/reload")], { cwd, env: { PATH: bin } });
		const pid = Number(readFileSync(join(cwd, "haproxy.pid"), "utf8"));
		pids.push(pid);
		return pid;
	}
	return { cwd, bin, reload };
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
