import { mkdtempSync, rmSync, statfsSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { logEvents } from "../../../protocol/tools/log-events.ts";
import { eventually, outcome, succeed } from "../../support/programs.ts";
import type { EdgeMachine } from "../edge-machine.ts";
import { waitForLog } from "../edge-upgrade.ts";

/** The balancer looks for held requests up to this long before HAProxy begins the reload. */
const reloadLeadMs = 600;

/** Begins the line that each new HAProxy causes, with or without the ports for HTTP and HTTPS. */
const serving = "disco-edge: serving ";

const processes = { balancer: /disco-template\.js balancer/, agent: /disco\.js cluster/, HAProxy: /haproxy.* -W / };

const timeOf = (logLine: string) => Date.parse(logLine.split(" ")[0] ?? "");

/** The disco-edge container on one machine. Its volume is a separate file system, so that tests can fill it up. */
export class Edge {
	readonly machine: EdgeMachine;
	readonly volume = mkdtempSync(join(tmpdir(), "disco-volume-"));
	readonly #hostname: string;

	constructor(machine: EdgeMachine, hostname: string) {
		this.machine = machine;
		this.#hostname = hostname;
	}

	async create(image: string, ...words: readonly string[]): Promise<void> {
		await succeed("mount", ["-t", "tmpfs", "-o", "size=4g,mode=755", "disco-volume", this.volume]);
		await this.machine.docker("network", "create", "second");
		await this.#run(image, ...words);
		await waitForLog(this.machine, "disco", serving);
	}

	async #run(...words: readonly string[]): Promise<void> {
		const options = ["--name=disco", "--network=host", `--hostname=${this.#hostname}`, `--volume=${this.volume}:/data`];
		options.push("--cap-add=NET_ADMIN");
		// A failed test prints the log, which shows reloads and server changes only at this level.
		options.push("--env=DISCO_LOG_LEVEL=info");
		await this.machine.docker("run", "-d", "--no-healthcheck", ...options, ...this.machine.socketOptions, ...words);
	}

	async handOver(image: string): Promise<void> {
		await this.machine.docker("rename", "disco", "disco-old");
		await this.#run(image);
		await waitForLog(this.machine, "disco-old", "can be removed");
		await this.machine.docker("stop", "disco-old");
		await this.machine.docker("rm", "disco-old");
	}

	async signal(name: keyof typeof processes, signal: NodeJS.Signals): Promise<void> {
		const lines = (await this.machine.docker("top", "disco", "-eo", "pid,args")).split("\n");
		const pids = lines.filter((line) => processes[name].test(line)).map((line) => String(Number.parseInt(line, 10)));
		if (pids.length === 0) throw new Error(`the ${name} does not run`);
		// A worker may already have exited with its master.
		await outcome("kill", ["-s", signal, ...pids]);
	}

	/** Runs `work`, and waits until a new HAProxy is serving. */
	async restarting(work: () => Promise<unknown>): Promise<void> {
		const count = (await this.machine.logs()).split(serving).length;
		await work();
		await waitForLog(this.machine, "disco", serving, count);
	}

	async #logLines(): Promise<readonly string[]> {
		const { stdout, stderr } = await outcome(...this.machine.command("docker", "logs", "-t", "disco"));
		return `${stdout}\n${stderr}`.split("\n");
	}

	/** Returns the lines of the log after a time, each with this machine's name. */
	async logSince(sinceMs: number): Promise<readonly string[]> {
		const lines = (await this.#logLines()).filter((line) => timeOf(line) >= sinceMs);
		return lines.map((line) => line.replace(/\d{6}Z/, `Z ${this.#hostname}:`));
	}

	/** Returns the periods of the reloads that ended after a time. */
	async reloadsSince(sinceMs: number): Promise<readonly Record<"fromMs" | "untilMs", number>[]> {
		const lines = await this.#logLines();
		const times = (text: string) => lines.filter((line) => line.includes(text)).map(timeOf);

		const beginnings = times("Reloading HAProxy");
		return times(logEvents.haproxyReloaded)
			.filter((untilMs) => untilMs >= sinceMs)
			.map((untilMs) => ({ fromMs: (beginnings.findLast((ms) => ms <= untilMs) ?? untilMs) - reloadLeadMs, untilMs }));
	}

	/** Restarts Docker's daemon with live-restore, which leaves this container with a dead socket. */
	async restartDocker(): Promise<void> {
		const address = await succeed(...this.machine.command("printenv", "DOCKER_HOST"));
		await succeed("bash", ["scripts/docker-engine.sh", "restart", dirname(address.trim().replace("unix://", ""))]);
	}

	async withFullDisk(work: () => Promise<void>): Promise<void> {
		const resize = (size: string | number) => succeed("mount", ["-o", `remount,size=${size}`, this.volume]);
		await eventually("the disk is full", async () => {
			const { blocks, bfree, bsize } = statfsSync(this.volume);
			return (await resize((blocks - bfree) * bsize)) === "";
		});
		await work().finally(() => resize("4g"));
	}

	/** Returns the output of `disco status`, or undefined if it finds no problem. */
	async problems(): Promise<string | undefined> {
		const { exitCode, stdout, stderr } = await outcome(
			...this.machine.command("docker", "exec", "disco", "disco", "status"),
		);
		return exitCode === 0 ? undefined : stdout + stderr;
	}

	/** Returns each route that has servers in HAProxy, with the checksums of its rules and those servers. */
	async loadedState(): Promise<readonly string[]> {
		const rows = async (command: string) => {
			const socket = connect(join(this.volume, "balancer/run/haproxy.sock"));
			socket.write(`${command}\n`);
			return (await text(socket)).split("\n").map((row) => row.split(" "));
		};
		const enabled = (await rows("show servers state")).filter((row) => row[6] === "0" && !row[3]?.startsWith("hold"));
		const entries = await rows("show map /data/balancer/run/routes.map");

		const lines = entries.flatMap(([, key, backend = ""]) =>
			enabled
				.filter((row) => row[1] === backend)
				.map((row) => [key, backend.replace(/^route_\d+/, ""), row[3], row[4], row[18], row[7]].join(" ")),
		);
		return lines.sort();
	}

	async remove(): Promise<void> {
		const own = (await this.machine.docker("ps", "-aq", "--filter=label=invariants")).match(/\S+/g) ?? [];
		await this.machine.remove("disco-old", ...own);
		await outcome(...this.machine.command("docker", "network", "rm", "second"));
		await outcome("umount", ["-l", this.volume]);
		rmSync(this.volume, { recursive: true, force: true });
	}
}
