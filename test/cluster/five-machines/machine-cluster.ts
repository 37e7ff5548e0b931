import { copyFile, mkdir, readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { temporaryDir } from "../../agent/support.ts";
import { type Background, eventually } from "../../support/programs.ts";
import { SeparateNetworks } from "../separate-networks.ts";
import { Machine } from "./machine.ts";

const votersWanted = 3;
/** The pause between polls, each of which starts a process. */
const pauseMs = 500;

interface Health {
	readonly Healthy: boolean;
	readonly Servers: readonly { readonly Voter: boolean }[] | null;
}

/** Machines whose agents form a cluster. Each agent runs with its defaults. */
export class MachineCluster {
	readonly dir = temporaryDir();
	readonly machines: readonly Machine[];
	/** The management token that `disco cluster init` has stored for its user. */
	token = "";
	readonly #networks: SeparateNetworks;
	readonly #lines = new Map<Machine, readonly string[]>();
	readonly #agents = new Map<Machine, Background>();
	readonly #all: { readonly machine: Machine; readonly agent: Background }[] = [];

	private constructor(networks: SeparateNetworks, count: number) {
		this.#networks = networks;
		const numbers = Array.from({ length: count }, (_, at) => at + 1);
		this.machines = numbers.map((number) => new Machine(`m${number}`, this.dir, networks.inside(number)));
	}

	static async create(count: number): Promise<MachineCluster> {
		return new MachineCluster(await SeparateNetworks.create(count), count);
	}

	/** Runs `disco cluster init`. */
	async found(machine: Machine, program: string): Promise<void> {
		this.start(machine, program, ["cluster", "init"]);
		const read = async () => JSON.parse(await readFile(profileOf(machine), "utf8")) as { readonly token: string };
		this.token = (await eventually("the profile", read)).token;
	}

	/** Returns the arguments of the `disco` command that `disco cluster token create` prints for another machine. */
	async joinLine(machine: Machine, program: string, ...words: readonly string[]): Promise<readonly string[]> {
		const line = await machine.run([process.execPath, program, "cluster", "token", "create", ...words]);
		return line.trim().split(" ").slice(1);
	}

	/** Returns the `disco` arguments with which a machine's agent was started. */
	lineOf(machine: Machine): readonly string[] {
		return this.#lines.get(machine) ?? [];
	}

	/** Starts a machine's agent, by default with the same arguments as before. */
	start(machine: Machine, program: string, line = this.lineOf(machine)): void {
		this.#lines.set(machine, line);
		const agent = machine.start([process.execPath, program, ...line]);
		this.#agents.set(machine, agent);
		this.#all.push({ machine, agent });
	}

	/** Stops the agent as a service manager does. */
	async stop(machine: Machine): Promise<void> {
		await this.#agents.get(machine)?.stop();
		this.#agents.delete(machine);
	}

	/** Kills everything on a machine without warning. */
	async lose(machine: Machine): Promise<void> {
		this.#agents.delete(machine);
		await machine.close();
	}

	/** Gives the user of another machine the management token. */
	async copyProfile(from: Machine, to: Machine): Promise<void> {
		await mkdir(dirname(profileOf(to)), { recursive: true });
		await copyFile(profileOf(from), profileOf(to));
	}

	/** Waits until this machine's agent sees exactly the running agents, and all servers are voters. */
	async isWhole(machine: Machine): Promise<void> {
		const names = [...this.#agents.keys()].map(({ name }) => name).toSorted();
		const check = async () => {
			await new Promise((done) => setTimeout(done, pauseMs));
			const members = await machine.get<readonly { Name: string; Status: number }[]>("agent/members", this.token);
			const alive = members.filter(({ Status: status }) => status === 1).map(({ Name: name }) => name);
			if (alive.toSorted().join() !== names.join()) return false;
			const health = await machine.get<Health>("operator/autopilot/health", this.token);
			return health.Healthy && health.Servers?.filter(({ Voter: votes }) => votes).length === votersWanted;
		};
		await eventually(`${names.join(", ")} in a healthy cluster`, check, 60_000);
	}

	/** Returns the output of all agents. */
	output(): string {
		return this.#all.map(({ machine, agent }) => `${machine.name}:\n${agent.output()}`).join("\n");
	}

	async close(): Promise<void> {
		await Promise.all(this.machines.map((machine) => machine.close()));
		await this.#networks.close();
		await rm(this.dir, { recursive: true, force: true });
	}
}

function profileOf({ home }: Machine): string {
	return join(home, ".config", "disco", "profile.json");
}
