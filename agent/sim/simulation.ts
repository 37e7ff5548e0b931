import { createHash } from "node:crypto";
import type { Random } from "../../lib/env/index.ts";
import { between, FakeClock, FakeDisk, FakeNetwork, fakeRandom } from "../../lib/env/testing/index.ts";
import { Machine, type MachineEnvironment } from "./machine.ts";
import { type NetworkFaults, SimulatedWeather } from "./weather.ts";

export interface SimulationOptions {
	readonly seed: number;
	readonly faults: NetworkFaults;
	/** Maximum duration of a disk operation. */
	readonly diskDelayMsMax: number;
}

/**
 * Simulates machines, the network between them, and time. One seed determines everything, so the same seed always
 * produces the same events (`traceHash`). Machines are identified by their addresses.
 */
export class Simulation {
	readonly clock = new FakeClock();
	/** The network conditions: delay, loss, duplication and partitions. */
	readonly weather: SimulatedWeather;
	readonly random: Random;
	readonly #network: FakeNetwork;
	readonly #diskDelayMsMax: number;
	readonly #nodes = new Map<string, Node>();
	readonly #trace = createHash("sha256");
	#eventCount = 0;

	constructor({ seed, faults, diskDelayMsMax }: SimulationOptions) {
		this.random = fakeRandom(seed);
		this.weather = new SimulatedWeather(this.random, faults);
		this.#network = new FakeNetwork({ clock: this.clock, weather: this.weather });
		this.#diskDelayMsMax = diskDelayMsMax;
	}

	/** Starts a machine, for the first time or after a crash. Its disk is in the state that the crash left it in. */
	boot(address: string): MachineEnvironment {
		const disk = this.#nodes.get(address)?.disk ?? new FakeDisk({ delay: () => this.#diskDelay() });
		const machine = new Machine();
		this.#nodes.set(address, { disk, machine });
		this.trace(`${address} boots`);

		return {
			clock: machine.clock(this.clock),
			random: this.random,
			network: machine.network(this.#network.host(address)),
			disk,
		};
	}

	/** Cuts a machine's power: timers, sockets and unsynced data are lost. `boot` starts it again. */
	crash(address: string): void {
		const node = this.#nodes.get(address);
		if (node === undefined || !node.machine.isRunning) return;

		node.machine.stop();
		this.#network.crash(address);
		this.#nodes.set(address, { disk: node.disk.crash(this.random), machine: node.machine });
		this.trace(`${address} crashes`);
	}

	/** Returns the number and total size of the datagrams that a machine has sent since its last boot. */
	sent(address: string): { readonly packetCount: number; readonly packetBytes: number } {
		const { packetCount = 0, packetBytes = 0 } = this.#nodes.get(address)?.machine ?? {};
		return { packetCount, packetBytes };
	}

	/** Pauses the machine's program until `resume` is called. The network keeps running. */
	pause(address: string): void {
		this.#nodes.get(address)?.machine.pause();
		this.trace(`${address} is paused`);
	}

	/** Resumes the program and runs everything that was held back. */
	resume(address: string): void {
		this.trace(`${address} resumes`);
		this.#nodes.get(address)?.machine.resume();
	}

	/** Holds back everything that the program sends or receives until `unjam` is called. The program keeps running. */
	jam(address: string): void {
		this.#nodes.get(address)?.machine.jam();
		this.trace(`${address} is jammed`);
	}

	/** Sends and delivers everything that was held back. */
	unjam(address: string): void {
		this.trace(`${address} is unjammed`);
		this.#nodes.get(address)?.machine.unjam();
	}

	/** Changes the machine's wall clock but not its monotonic clock. */
	jumpClock(address: string, ms: number): void {
		this.#nodes.get(address)?.machine.jumpClock(ms);
		this.trace(`${address} clock jumps ${ms} ms`);
	}

	/** Records an event. A second run with the same seed must have the same events at the same times. */
	trace(event: string): void {
		this.#eventCount++;
		this.#trace.update(`${this.clock.monotonicMs()} ${event}\n`);
	}

	get eventCount(): number {
		return this.#eventCount;
	}

	/** Returns the hash of all recorded events. Call it only once, at the end. */
	traceHash(): string {
		return this.#trace.digest("hex");
	}

	/** Advances the simulated time by `ms`. */
	async run(ms: number): Promise<void> {
		await this.clock.advanceAsync(ms);
	}

	#diskDelay(): Promise<void> {
		return new Promise((resolve) => {
			this.clock.after(between(this.random, 0, this.#diskDelayMsMax), resolve);
		});
	}
}

interface Node {
	readonly disk: FakeDisk;
	readonly machine: Machine;
}
