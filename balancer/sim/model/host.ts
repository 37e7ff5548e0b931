import type { HaproxySystem } from "../../../edge/haproxy/system.ts";
import type { Transport } from "../../../lib/haproxy/index.ts";
import { Master, type MasterDependencies, type Socket } from "./master.ts";
import type { Worker } from "./worker.ts";

/** The HAProxy processes of a machine, and their sockets. */
export class Host implements HaproxySystem {
	readonly #dependencies: MasterDependencies;
	readonly #masters = new Set<Master>();
	readonly #sockets = new Map<string, Socket>();

	/** Counts the commands that may have changed a worker. */
	changeCount = 0;
	/** Called once, when the next reload is requested. */
	onReload: (() => void) | undefined;

	constructor(dependencies: Omit<MasterDependencies, "sockets" | "nextPid">) {
		let pid = 100;
		this.#dependencies = { ...dependencies, sockets: this.#sockets, nextPid: () => pid++ };
	}

	get workers(): readonly Worker[] {
		const workers: Worker[] = [];
		for (const master of this.#masters) workers.push(...master.workers);
		return workers;
	}

	isListening(masterPid: number): boolean {
		return [...this.#masters].some(({ pid, workers }) => pid === masterPid && workers.some((each) => each.isListening));
	}

	/** Called when a request has ended. */
	reap(): void {
		for (const master of this.#masters) master.reap();
	}

	/** Executes a request without delay. The callbacks can run synchronously, so the client must add its own delay. */
	readonly deliver = (...[address, request, { onEnd, onError }]: Parameters<Transport>): void => {
		const socket = "path" in address ? this.#find(address.path) : undefined;
		if (!request.startsWith("show ")) this.changeCount++;
		if (request.startsWith("reload")) {
			this.onReload?.();
			this.onReload = undefined;
		}

		if (socket?.isOpen) socket.handle(request, onEnd);
		else onError({ code: socket === undefined ? "ENOENT" : "ECONNREFUSED" });
	};

	readonly spawn: HaproxySystem["spawn"] = async ({ argv }, _isQuiet, onExit) => {
		const inherited = argv[1] === "-x" ? this.#find(argv[2] ?? "") : undefined;
		const master = new Master(this.#dependencies, inherited, (reason) => {
			this.#masters.delete(master);
			onExit(reason);
		});
		this.#masters.add(master);
		return master.pid;
	};

	signal(pid: number, signal: "SIGUSR1" | "SIGKILL"): void {
		for (const master of this.#masters) if (master.pid === pid) master.signal(signal);
	}

	async accepts(path: string): Promise<boolean> {
		return this.#find(path)?.isOpen === true;
	}

	move(path: string, to: string): void {
		const socket = this.#sockets.get(path);
		if (socket !== undefined) this.#sockets.set(to, socket);
		this.remove(path);
	}

	remove(path: string): void {
		this.#sockets.delete(path);
	}

	/** Returns the socket at a path. If several share the path, it prefers the newest open one. */
	#find(path: string): Socket | undefined {
		let socket = this.#sockets.get(path);
		while (socket?.isOpen === false && socket.sharedWith !== undefined) socket = socket.sharedWith;
		return socket;
	}
}
