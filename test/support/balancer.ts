import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { errorCode } from "../../lib/errors.ts";
import { signalProcess } from "../../lib/process/group.ts";
import { startApplication } from "./application.mjs";
import { type Background, background, eventually } from "./programs.ts";
import { programPath } from "./tools.ts";

/** Instances of application.mjs behind a load balancer. Each is named after its port. */
export interface Upstreams {
	readonly ports: readonly number[];
	close(): Promise<void>;
}

export async function startUpstreams(host: string, count: number): Promise<Upstreams> {
	const applications = await Promise.all(Array.from({ length: count }, () => startApplication({ host })));
	return {
		ports: applications.map(({ port }) => port),
		async close() {
			for (const application of applications) application.kill();
		},
	};
}

/** Whether this run repeats a file for the HAProxy of the tag `haproxy:lts`, and for nothing else. */
const testsNewestHaproxy = process.env["DISCO_TEST_HAPROXY"] === "newest";

/** Returns the HAProxy of our images, or with DISCO_TEST_HAPROXY=newest its successor. */
export function currentHaproxy(): string {
	return programPath(testsNewestHaproxy ? "haproxy-3.4" : "haproxy-3.2");
}

/**
 * Returns the HAProxy on the PATH and the other versions that scripts/test-tools.sh installs, or only DISCO_HAPROXY.
 */
export function haproxyPrograms(): readonly string[] {
	const wanted = process.env["DISCO_HAPROXY"];
	if (wanted !== undefined) return [wanted];
	if (testsNewestHaproxy) return [currentHaproxy()];
	return ["haproxy", "haproxy-2.8", "haproxy-3.0", "haproxy-3.2"].map(programPath);
}

/** Whether this run repeats a file for the other HAProxy versions, and so leaves out nginx. */
export const testsHaproxiesBetween = process.env["DISCO_TEST_HAPROXY"] === "between";

/**
 * Returns the oldest HAProxy that routes support and the one in our images. With DISCO_TEST_HAPROXY=between, it returns
 * only the versions between them.
 */
export function routeHaproxies(): readonly string[] {
	const programs = haproxyPrograms();
	if (testsHaproxiesBetween) return programs.slice(1, -1);
	return programs.filter((_, at) => at === 0 || at === programs.length - 1);
}

/** Returns Debian's nginx and the newest one, unless this run repeats a file for other HAProxy versions. */
export function routeNginxes(): readonly string[] {
	return testsHaproxiesBetween || testsNewestHaproxy ? [] : ["nginx", "nginx-newest"].map(programPath);
}

/** Returns the flags of `disco-template balancer` that select each of `routeHaproxies`, and nginx. */
export function routeBalancerFlags(): readonly string[] {
	const flags = routeHaproxies().map((program) => `-program=${program}`);
	return testsHaproxiesBetween || testsNewestHaproxy ? flags : [...flags, "-kind=nginx"];
}

/** Returns the HAProxy processes whose working directory is `dir` or, after `chroot`, one below it. */
export function findHaproxies(dir: string): readonly number[] {
	return findProcesses("haproxy", dir);
}

/** Returns the processes of a program that run in a directory or below it, or whose arguments name a file there. */
export function findProcesses(program: string, dir: string): readonly number[] {
	return readdirSync("/proc")
		.map(Number)
		.filter((pid) => {
			try {
				return (
					readFileSync(`/proc/${pid}/comm`, "utf8").includes(program) &&
					(`${readlinkSync(`/proc/${pid}/cwd`)}/`.startsWith(`${dir}/`) ||
						readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(`\0${dir}/`))
				);
			} catch (error) {
				// It is not a process, has ended, or belongs to another user.
				if (["ENOENT", "ESRCH", "EACCES"].includes(errorCode(error) ?? "")) return false;
				throw error;
			}
		});
}

/** Returns the children that a process's main thread has started and not yet reaped. */
export function childrenOf(pid: number | undefined): readonly number[] {
	try {
		return (readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").match(/\d+/g) ?? []).map(Number);
	} catch (error) {
		if (["ENOENT", "ESRCH"].includes(errorCode(error) ?? "")) return [];
		throw error;
	}
}

/**
 * Stops a process and its descendants, as if their machine were lost. Parents stop first, so that a pending reload
 * cannot start another worker. Returns a function that sends a signal to all of them.
 */
export function freezeTree(pid: number | undefined): (signal: NodeJS.Signals) => void {
	if (pid === undefined) throw new Error("the process has not started");
	signalProcess(pid, "SIGSTOP");
	const children = childrenOf(pid).map(freezeTree);

	return (signal) => {
		for (const send of children) send(signal);
		signalProcess(pid, signal);
	};
}

/** An HAProxy in its own directory, with everything that a template and a reload need. */
export interface Balancer {
	readonly socket: string;
	readonly file: string;
	/**
	 * A command that fails if HAProxy would reject the file. Otherwise it counts the reload, and reloads HAProxy if it is
	 * running.
	 */
	readonly reloadCommand: string;
	/** Returns a template for the whole file; `servers` are the lines of the backend `api`. */
	template(servers: string): string;
	/** Starts HAProxy (master and worker) with the file. */
	start(): Promise<void>;
	/** Sends SIGKILL to master and workers. */
	kill(): Promise<void>;
	/** Returns the reply to a Runtime API command. */
	ask(command: string): Promise<string>;
	/**
	 * Returns the sorted `ADDRESS:PORT` of each server in a backend (default: `api`) that accepts requests, or undefined
	 * if HAProxy does not reply.
	 */
	ready(backend?: string): Promise<readonly string[] | undefined>;
	/** Returns a line `NAME ADDRESS:PORT STATE WEIGHT` for each server of `api` that is not in maintenance. */
	servers(): Promise<readonly string[]>;
	/** Like `servers`, but reads the file. */
	serversInFile(): readonly string[];
	reloads(): number;
	pid(): number | undefined;
	output(): string;
}

export function createBalancer(
	dir: string,
	bind: string,
	{ program = "haproxy", balance = "roundrobin" }: { readonly program?: string; readonly balance?: string } = {},
): Balancer {
	const path = (name: string) => join(dir, name);
	const [socket, file, pidFile, count] = [path("haproxy.sock"), path("haproxy.cfg"), path("pid"), path("reloads")];
	writeFileSync(count, "");
	// The pid is read before the reload is counted, because tests then start HAProxy, which must not get this signal.
	writeFileSync(
		path("reload.sh"),
		`${program} -c -q -f ${file} || exit 1\npid=$(cat ${pidFile} 2>/dev/null)\necho x >> ${count}\n[ -z "$pid" ] || kill -USR2 $pid\n`,
	);
	let running: Background | undefined;

	const ask = (command: string) =>
		new Promise<string>((resolve, reject) => {
			let text = "";
			const asking = connect(socket, () => asking.write(`${command}\n`));
			asking.setEncoding("utf8").on("data", (chunk: string) => {
				text += chunk;
			});
			asking.on("error", reject).on("end", () => resolve(text));
		});
	const rows = async (backend = "api") => {
		const response = await ask(`show servers state ${backend}`);
		if (response === "") throw new Error("HAProxy closed the connection without an answer");
		const [, header = "", ...lines] = response.split("\n");
		const columns = header.slice(2).split(" ");

		return lines
			.filter((line) => line !== "")
			.map((line) => {
				const cells = line.split(" ");
				const cell = (name: string) => cells[columns.indexOf(name)] ?? "";
				const admin = Number(cell("srv_admin_state"));
				return {
					name: cell("srv_name"),
					at: `${cell("srv_addr")}:${cell("srv_port")}`,
					weight: Number(cell("srv_uweight")),
					state: admin & 0x23 ? "maint" : admin & 0x18 ? "drain" : "ready",
				};
			});
	};
	const line = (name: string, at: string, weight: number, drains: boolean) =>
		`${name} ${at} ${drains ? "drain" : `ready ${weight}`}`;

	return {
		socket,
		file,
		reloadCommand: `sh ${path("reload.sh")}`,
		template: (servers) => `global
	stats socket ${socket} mode 600 level admin expose-fd listeners
	log stdout format raw local0 notice
	hard-stop-after 60s

defaults
	mode http
	log global
	timeout connect 2s
	timeout client 60s
	timeout server 60s

frontend http
	bind ${bind}
	default_backend api

backend api
	balance ${balance}
${servers}
`,
		async start() {
			running = background(program, ["-W", "-db", "-f", file]);
			await eventually("haproxy answers", async () => (await ask("show info")).includes("Pid: "));
			// A reload signal would end a master that has not installed its handler yet.
			writeFileSync(pidFile, String(running.child.pid));
		},
		async kill() {
			if (running === undefined) return;
			const master = running.child.pid;
			const workers = childrenOf(master);
			writeFileSync(pidFile, "");
			running.child.kill("SIGKILL");

			for (const worker of workers) {
				try {
					process.kill(worker, "SIGKILL");
				} catch {
					// The worker has exited together with its master.
				}
			}

			await running.exited;
			running = undefined;
		},
		ask,
		async ready(backend) {
			try {
				return (await rows(backend))
					.filter(({ state, weight }) => state === "ready" && weight > 0)
					.map(({ at }) => at)
					.sort();
			} catch {
				return undefined;
			}
		},
		servers: async () =>
			(await rows())
				.filter(({ state }) => state !== "maint")
				.map(({ name, at, weight, state }) => line(name, at, weight, state === "drain"))
				.sort(),
		serversInFile: () =>
			readFileSync(file, "utf8")
				.split("\n")
				.map((text) => /^\tserver (\S+) (\S+) weight (\d+)(.*)$/.exec(text))
				.filter((match) => match !== null && !match[4]?.endsWith(" disabled"))
				.map((match) => line(match?.[1] ?? "", match?.[2] ?? "", Number(match?.[3]), match?.[3] === "0"))
				.sort(),
		reloads: () => readFileSync(count, "utf8").split("\n").length - 1,
		pid: () => running?.child.pid,
		output: () => running?.output() ?? "",
	};
}

/** Returns the processes among `pids` that listen on a TCP port. */
export function listeningAmong(pids: readonly number[], port: number): readonly number[] {
	const sockets = execFileSync("ss", ["-Hltnp", "sport", `:${port}`], { encoding: "utf8" });
	return pids.filter((pid) => sockets.includes(`pid=${pid},`));
}
