import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { signalProcess } from "../../lib/process/group.ts";
import { type Background, background, eventually, succeed, whileRunning } from "../support/programs.ts";
import { toolsDir } from "../support/tools.ts";

const timeoutMs = 180_000;
const variables = ["HOME=/root", "PATH=/usr/local/bin:/usr/sbin:/usr/bin"];

/** A machine with real systemd and Debian's Docker, whose disk survives a reboot. */
export class SystemdMachine {
	readonly #disk = mkdtempSync(join(tmpdir(), "disco-machine-"));
	#running: { readonly launcher: Background; readonly pid: number } | undefined;

	async boot(): Promise<void> {
		const pidFile = join(this.#disk, "pid");
		writeFileSync(pidFile, "");
		const readPid = () => Number(readFileSync(pidFile, "utf8"));

		const words = [resolve("test/docker/systemd-machine.sh"), join(toolsDir, "debian"), this.#disk];
		const launcher = background("bash", words);
		await whileRunning([launcher], "the machine's process 1", () => readPid() > 0);
		this.#running = { launcher, pid: readPid() };
		await this.shows("systemctl is-active multi-user.target");
	}

	async cutPower(): Promise<void> {
		if (this.#running === undefined) return;
		signalProcess(this.#running.pid, "SIGKILL");
		const { child } = this.#running.launcher;
		await eventually("the end of the machine", () => child.exitCode !== null || child.signalCode !== null);
		this.#running = undefined;
	}

	async remove(): Promise<void> {
		await this.cutPower();
		rmSync(this.#disk, { recursive: true, force: true });
	}

	/** Returns the path by which the test reaches a file on the machine's disk, and creates its directory. */
	path(file: string): string {
		const path = join(this.#disk, "root", file);
		mkdirSync(dirname(path), { recursive: true });
		return path;
	}

	/** Runs a script in root's home directory, and returns its output. Every command must succeed. */
	async run(script: string): Promise<string> {
		if (this.#running === undefined) throw new Error("the machine is off");
		const shell = ["env", "-i", "-C", "/root", ...variables, "bash", "-eo", "pipefail", "-c", script];
		return (await succeed("nsenter", ["--all", `--target=${this.#running.pid}`, ...shell], { timeoutMs })).trim();
	}

	/** Reruns a script until it succeeds and prints the text. */
	async shows(script: string, text = ""): Promise<void> {
		await eventually(`${script} prints "${text}"`, async () => (await this.run(script)).includes(text), 90_000);
	}
}
