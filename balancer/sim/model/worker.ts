import type { Clock } from "../../../lib/env/index.ts";
import { createModel, type ModelServer } from "../../../template/haproxy/testing/runtime-model.ts";
import { CertificateStore } from "./certificates.ts";
import type { Disk, Paths } from "./disk.ts";

export const version = "3.2.0";

/** A request that a worker has accepted but not yet responded to. */
export interface Stream {
	readonly backend: string;
	/** The number of its failed connection attempts. It is undefined while the request is held. */
	retries?: number | undefined;
	isShutDown?: boolean;
}

/** An HAProxy worker process. It reads the files once, and changes only through its Runtime API afterwards. */
export class Worker {
	readonly pid: number;
	readonly map: Map<string, string>;
	readonly certificates: CertificateStore;
	readonly streams = new Set<Stream>();
	/** The backends that deny access to strangers. */
	readonly protectedBackends = new Set<string>();
	/** The number that identifies a stream in the Runtime API. */
	readonly #serials = new Map<Stream, number>();
	readonly #servers = createModel(version);
	readonly #clock: Clock;
	readonly #startedMs: number;
	/** When its listeners were opened, and when the reload that replaces it began. */
	listeningSinceMs: number | undefined;
	replacedSinceMs: number | undefined;

	constructor(pid: number, disk: Disk, paths: Paths, clock: Clock) {
		this.pid = pid;
		this.map = new Map(disk.map);
		this.certificates = new CertificateStore(paths.certificateList, disk.certificates);
		this.#clock = clock;
		this.#startedMs = clock.monotonicMs();
		this.#servers.pid = pid;
		this.#load(disk.config);
	}

	#load(config: string): void {
		let backend = "";
		for (const line of config.split("\n")) {
			const words = line.trim().split(" ");
			const [keyword, name = "", endpoint = "", , weight = "1"] = words;

			if (keyword === "backend") {
				backend = name;
				this.backends.set(name, []);
			} else if (keyword === "http-request" && name === "deny") this.protectedBackends.add(backend);
			else if (keyword === "server") {
				const [address = "", port] = endpoint.split(":");
				this.backends.get(backend)?.push({
					...{ name, address, port: Number(port), weight: Number(weight), initialWeight: Number(weight) },
					admin: words.includes("disabled") ? "maint" : "ready",
					checks: words.includes("check") ? "on" : "none",
					agent: "none",
					connections: 0,
				});
			}
		}
	}

	get backends(): Map<string, ModelServer[]> {
		return this.#servers.backends;
	}

	get isListening(): boolean {
		return this.listeningSinceMs !== undefined && !this.#servers.stopping;
	}

	/** A worker exits when its last request has ended. */
	get hasExited(): boolean {
		return this.#servers.stopping && this.streams.size === 0;
	}

	stop(): void {
		this.#servers.stopping = true;
	}

	/** Returns the value of the longest key that is a prefix of the URL. */
	lookUp(url: string): string | undefined {
		let longest = "";
		for (const key of this.map.keys()) if (key.length > longest.length && url.startsWith(key)) longest = key;
		return this.map.get(longest);
	}

	/** Executes a line of the Runtime API, and returns the whole reply. */
	execute(line: string): string {
		const commands = line.includes("\n") ? [line] : line.split("; ");
		return commands.map((command) => this.#executeCommand(command)).join("");
	}

	#executeCommand(command: string): string {
		const [verb, subject, argument = "-1"] = command.split(" ", 3);

		if (subject === "map") return this.#executeForMap(command);
		if (subject === "ssl") return `${this.certificates.execute(command)}\n\n`;
		if (subject === "stat") return this.#counters(argument);
		if (subject === "sess") return this.#sessions();
		if (subject === "session") return this.#shutDown(argument);
		if (verb === "experimental-mode" || subject === "var") return "\n";

		this.#servers.uptimeS = Math.floor((this.#clock.monotonicMs() - this.#startedMs) / 1000);
		return this.#servers.ask(command);
	}

	#executeForMap(command: string): string {
		const [verb, , , key = "", value = ""] = command.split(" ");
		if (verb === "show") return `${[...this.map].map((entry) => `0x1 ${entry.join(" ")}\n`).join("")}\n`;

		if (verb === "add") {
			// HAProxy adds a second entry, which the first one hides.
			if (!this.map.has(key)) this.map.set(key, value);
		} else if (!this.map.has(key)) return verb === "set" ? "entry not found.\n\n" : "Key not found.\n\n";
		else if (verb === "set") this.map.set(key, value);
		else this.map.delete(key);
		return "\n";
	}

	#counters(selected: string): string {
		const open = (name: string) => [...this.streams].filter(({ backend }) => backend === name).length;
		const names = selected === "-1" ? [...this.backends.keys()] : [selected];
		if (!names.every((name) => this.backends.has(name))) return "No such proxy.\n\n";

		return `# pxname,svname,scur,\n${names.map((name) => `${name},BACKEND,${open(name)},\n`).join("")}\n`;
	}

	#sessions(): string {
		const own = "0x0: proto=sockpair\n  frontend=GLOBAL (id=0 mode=cli), listener=? (id=0)\n  scb=0x1 state=INI\n";
		const requests = [...this.streams].map((stream) => {
			const serial = this.#serials.get(stream) ?? this.#serials.size + 1;
			this.#serials.set(stream, serial);

			return [
				`0x${serial}: id=${serial} proto=tcpv4`,
				`  flags=0x0, conn_retries=${stream.retries ?? 0},`,
				"  frontend=web (id=2 mode=http), listener=? (id=1)",
				`  backend=${stream.backend} (id=3 mode=http)`,
				"  server=<NONE> (id=-1)",
				"  txn=0x3 status=-1",
				`  scb=0x4 state=${stream.retries === undefined ? "INI" : "TAR"}\n`,
			].join("\n");
		});
		return `${own}${requests.join("")}\n`;
	}

	#shutDown(pointer: string): string {
		const stream = [...this.streams].find((each) => `0x${this.#serials.get(each)}` === pointer);
		if (stream === undefined) return "No such session (use 'show sess').\n\n";

		stream.isShutDown = true;
		this.streams.delete(stream);
		return "\n";
	}
}
