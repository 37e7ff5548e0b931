import { existsSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { outcome, succeed } from "../support/programs.ts";
import { findProgram } from "../support/tools.ts";

/** Whether this process runs as root and the tools are installed. */
export const canSeparate = process.getuid?.() === 0 && ["ip", "nsenter", "iptables"].every(findProgram);

const named = "disco-apart";
let made = 0;

/** Network impairments. */
export interface Wire {
	/** Percentage of packets that are lost. */
	readonly lossPercent: number;
	readonly delayMs: number;
}

/**
 * Machines as network namespaces at `PREFIX.1`, `PREFIX.2`, ... on one bridge. This process is `PREFIX.254` and always
 * reaches all of them. The bridge has a separate namespace, so that this machine's firewall does not affect it.
 */
export class SeparateNetworks {
	readonly prefix: string;
	readonly #id: string;
	readonly #count: number;
	readonly #device: string;

	private constructor(count: number) {
		this.#count = count;
		this.#id = `${named}-${process.pid}-${made++}`;
		this.#device = `dap${process.pid}-${made}`;
		this.prefix = freePrefix();
	}

	static async create(count: number): Promise<SeparateNetworks> {
		await removeLeftOver();
		const networks = new SeparateNetworks(count);
		try {
			await networks.#build();
		} catch (error) {
			await networks.close();
			throw error;
		}
		return networks;
	}

	/** Returns the prefix that runs a command on this machine. */
	inside(number: number): readonly string[] {
		return ["nsenter", `--net=/var/run/netns/${this.#machine(number)}`];
	}

	/** Drops the packets from some machines to another one. */
	async deafen(to: number, from: readonly number[]): Promise<void> {
		await this.#run(
			this.#machine(to),
			from.map((number) => `iptables -w -A INPUT -s ${this.prefix}.${number} -j DROP`),
		);
	}

	/** Drops all packets between the groups. A machine that is in no group reaches all others. */
	async split(...groups: readonly (readonly number[])[]): Promise<void> {
		await Promise.all(
			groups.flatMap((group) =>
				group.map((number) =>
					this.deafen(
						number,
						groups.filter((other) => other !== group).flatMap((other) => [...other]),
					),
				),
			),
		);
	}

	/**
	 * Impairs the traffic between all machines. Returns false if the kernel lacks netem, in which case there is no delay.
	 */
	async disturb({ lossPercent, delayMs }: Wire): Promise<boolean> {
		const delayed = await outcome("nsenter", [
			...this.inside(1).slice(1),
			...`tc qdisc replace dev e0 root netem delay ${delayMs}ms`.split(" "),
		]);
		const canDelay = delayed.exitCode === 0;
		const dropped = `-m statistic --mode random --probability ${lossPercent / 100} -j DROP`;
		await this.#onAll((number) => [
			...this.#others(number).map((other) => `iptables -w -A INPUT -s ${this.prefix}.${other} ${dropped}`),
			...(canDelay ? [`tc qdisc replace dev e0 root netem delay ${delayMs}ms`] : []),
		]);
		return canDelay;
	}

	async heal(): Promise<void> {
		await this.#onAll(() => ["iptables -w -F INPUT", "tc qdisc del dev e0 root 2>/dev/null || true"]);
	}

	/** Removes the machines. All processes in them must have exited. */
	async close(): Promise<void> {
		for (const name of [...this.#numbers().map((number) => this.#machine(number)), this.#hub])
			await outcome("ip", ["netns", "delete", name]);
		// The kernel removes the device together with its peer, but only a moment later.
		await outcome("ip", ["link", "delete", this.#device]);
	}

	get #hub(): string {
		return `${this.#id}-hub`;
	}

	#machine(number: number): string {
		return `${this.#id}-m${number}`;
	}

	#numbers(): readonly number[] {
		return Array.from({ length: this.#count }, (_, at) => at + 1);
	}

	#others(number: number): readonly number[] {
		return this.#numbers().filter((other) => other !== number);
	}

	async #build(): Promise<void> {
		const device = this.#device;
		await succeed("ip", ["netns", "add", this.#hub]);
		await this.#run(this.#hub, ["ip link add br0 type bridge", "ip link set br0 up"]);

		const toHub = ["peer", "name", "up0", "netns", this.#hub];
		await succeed("ip", ["link", "add", device, "type", "veth", ...toHub]);
		await this.#run(this.#hub, ["ip link set up0 master br0", "ip link set up0 up"]);
		await succeed("ip", ["addr", "add", `${this.prefix}.254/24`, "dev", device]);
		await succeed("ip", ["link", "set", device, "up"]);

		for (const number of this.#numbers()) {
			const machine = this.#machine(number);
			await succeed("ip", ["netns", "add", machine]);
			await this.#run(this.#hub, [
				`ip link add p${number} type veth peer name e0 netns ${machine}`,
				`ip link set p${number} master br0`,
				`ip link set p${number} up`,
			]);
			await this.#run(machine, [
				"ip link set lo up",
				`ip addr add ${this.prefix}.${number}/24 dev e0`,
				"ip link set e0 up",
			]);
		}
	}

	async #onAll(commands: (number: number) => readonly string[]): Promise<void> {
		await Promise.all(this.#numbers().map((number) => this.#run(this.#machine(number), commands(number))));
	}

	async #run(namespace: string, commands: readonly string[]): Promise<void> {
		await succeed("nsenter", [`--net=/var/run/netns/${namespace}`, "sh", "-ec", commands.join("\n")]);
	}
}

/** Returns a free network in the benchmarking range (RFC 2544). */
function freePrefix(): string {
	const used = Object.values(networkInterfaces()).flatMap((all) => (all ?? []).map(({ address }) => address));
	for (let at = process.pid; ; at++) {
		const prefix = `198.${18 + ((at >> 8) & 1)}.${at & 255}`;
		if (!used.some((address) => address.startsWith(`${prefix}.`))) return prefix;
	}
}

/** Removes what killed test processes have left behind. */
async function removeLeftOver(): Promise<void> {
	const names = (await succeed("ip", ["netns", "list"])).split("\n").map((line) => line.split(" ")[0] ?? "");
	for (const name of names) {
		const pid = new RegExp(`^${named}-(\\d+)-`).exec(name)?.[1];
		if (pid === undefined || existsSync(`/proc/${pid}`)) continue;
		const { stdout } = await outcome("ip", ["netns", "pids", name]);
		for (const line of stdout.split("\n").filter((each) => each !== "")) {
			try {
				process.kill(Number(line), "SIGKILL");
			} catch {
				// The process has exited in the meantime.
			}
		}
		await outcome("ip", ["netns", "delete", name]);
	}
}
