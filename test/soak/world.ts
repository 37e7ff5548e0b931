import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { type Client, createClient } from "../../client/index.ts";
import type { SeparateNetworks } from "../cluster/separate-networks.ts";
import { eventually } from "../support/programs.ts";
import { makeCertificates } from "./certificates.ts";
import { SoakProgram } from "./program.ts";

/** The management token of both datacenters. */
export const managementToken = "5d0b2f3c-68e1-4a7c-9a55-3c1a7f0d9b21";
const gossipKey = Buffer.alloc(32, 7).toString("base64");
/** Requests to a frozen agent fail after this time. */
const timeoutMs = 15_000;

/** An agent on its own machine. */
export interface SoakAgent {
	readonly name: string;
	readonly host: string;
	/** Number of its machine. */
	readonly number: number;
	readonly isServer: boolean;
	readonly datacenter: string;
	readonly program: SoakProgram;
	readonly client: Client;
	/** The `disco.js` that it runs. */
	build: string;
}

/** Name, role and datacenter of each machine's agent. */
const machines = [
	{ name: "s1", isServer: true, datacenter: "dc1" },
	{ name: "s2", isServer: true, datacenter: "dc1" },
	{ name: "s3", isServer: true, datacenter: "dc1" },
	{ name: "c1", isServer: false, datacenter: "dc1" },
	{ name: "d1", isServer: true, datacenter: "dc2" },
] as const;
export const machineCount = machines.length;

/** Three servers and a client agent in dc1, and a server in dc2 that replicates dc1's tokens. */
export class World {
	readonly agents: readonly SoakAgent[];
	readonly dir: string;
	readonly networks: SeparateNetworks;
	readonly #report: (text: string) => void;
	readonly #tlsFile: (datacenter: string) => string;

	constructor(dir: string, networks: SeparateNetworks, report: (text: string) => void) {
		this.dir = dir;
		this.networks = networks;
		this.#report = report;
		mkdirSync(dir, { recursive: true });
		writeFileSync(join(dir, "common.hcl"), common);
		// Programs are started throughout the run, during which the checkout may be rebuilt.
		if (!existsSync("dist/disco.js")) throw new Error("dist/disco.js is missing; run npm run build first");
		cpSync("dist", join(dir, "present/dist"), { recursive: true });
		cpSync("package.json", join(dir, "present/package.json"));
		symlinkSync(resolve("node_modules"), join(dir, "present/node_modules"));
		this.#tlsFile = makeCertificates(join(dir, "tls"), this.build("disco.js"), ["dc1", "dc2"]);
		this.agents = machines.map((machine, at) => this.#agent(machine, at + 1));
	}

	/** The servers of the first datacenter. */
	get servers(): readonly SoakAgent[] {
		return this.agents.filter(({ isServer, datacenter }) => isServer && datacenter === "dc1");
	}

	/** Returns the path of a program in this checkout's build. */
	build(file: string): string {
		return join(this.dir, "present/dist", file);
	}

	agent(name: string): SoakAgent {
		const found = this.agents.find((each) => each.name === name);
		if (found === undefined) throw new Error(`no agent ${name}`);
		return found;
	}

	/** Creates a program from our build on an agent's machine. It gets the agent's address and a token. */
	program(
		name: string,
		{ host, number }: SoakAgent,
		[file = "", ...args]: readonly string[],
		environment: Readonly<Record<string, string>> = {},
	): SoakProgram {
		return new SoakProgram({
			name,
			dir: this.dir,
			inside: this.networks.inside(number),
			words: () => [this.build(file), ...args],
			environment: { CONSUL_HTTP_ADDR: `${host}:8500`, CONSUL_HTTP_TOKEN: managementToken, ...environment },
			onUnexpectedEnd: this.#report,
		});
	}

	/** Returns the leader of the first datacenter; undefined if the servers do not agree on one. */
	async leader(): Promise<SoakAgent | undefined> {
		const seen = await Promise.all(this.servers.map(({ client }) => client.status.leader().catch(() => undefined)));
		const [address] = seen;
		if (address === undefined || address === "" || new Set(seen).size > 1) return undefined;
		return this.servers.find(({ host }) => address.startsWith(`${host}:`));
	}

	/** Resolves when all agents respond, and all servers in the first datacenter are healthy voters. */
	async isWhole(timeoutMs = 240_000): Promise<void> {
		await eventually(
			"all agents answer and all servers vote",
			async () => {
				if ((await this.leader()) === undefined) return false;
				const health = await this.agent("s3").client.operator.autopilotHealth();
				if (!health.Healthy || health.Servers.filter(({ Voter }) => Voter).length < this.servers.length) return false;
				await Promise.all(this.agents.map(({ client }) => client.kv.get("whole", { consistency: "consistent" })));
				return true;
			},
			timeoutMs,
		);
	}

	async close(): Promise<void> {
		for (const { client } of this.agents) client.close();
		await Promise.all(this.agents.map(({ program }) => program.end("SIGKILL")));
	}

	/** Returns options that the released version does not have. */
	#newerOptions({ datacenter }: (typeof machines)[number]): readonly string[] {
		const options = [
			// Before its upgrade, the first datacenter has no tokens that the second one could replicate.
			...(datacenter === "dc2" ? [secondary] : []),
		];
		return options.flatMap((option) => ["-hcl", option]);
	}

	#agent(machine: (typeof machines)[number], number: number): SoakAgent {
		const { name, isServer, datacenter } = machine;
		const { prefix } = this.networks;
		const host = `${prefix}.${number}`;
		const joined = datacenter === "dc1" ? [1, 2, 3] : [number];
		const role = isServer ? ["-server", `-bootstrap-expect=${datacenter === "dc1" ? 3 : 1}`] : [];
		const words = () => [
			made.build,
			"agent",
			`-node=${name}`,
			`-bind=${host}`,
			`-client=${host}`,
			`-datacenter=${datacenter}`,
			`-data-dir=${join(this.dir, "data", name)}`,
			`-config-file=${join(this.dir, "common.hcl")}`,
			`-config-file=${this.#tlsFile(datacenter)}`,
			...role,
			...(made.build === this.build("disco.js") ? this.#newerOptions(machine) : []),
			...joined.map((each) => `-retry-join=${prefix}.${each}`),
			...(datacenter === "dc1" ? [] : [`-retry-join-wan=${prefix}.1`, `-retry-join-wan=${prefix}.3`]),
		];
		const program = new SoakProgram({
			name,
			dir: this.dir,
			inside: this.networks.inside(number),
			words,
			onUnexpectedEnd: this.#report,
		});
		const client = createClient({
			address: `${host}:8500`,
			token: managementToken,
			timeoutMs,
			connectTimeoutMs: 3_000,
		});
		const made: SoakAgent = {
			name,
			host,
			number,
			isServer,
			datacenter,
			program,
			client,
			build: this.build("disco.js"),
		};

		return made;
	}
}

const secondary = `
primary_datacenter = "dc1"
acl {
  enable_token_replication = true
  tokens {
    replication = "${managementToken}"
  }
}
`;

const common = `
encrypt        = "${gossipKey}"
log_level      = "info"
retry_interval = "500ms"
retry_interval_wan = "1s"
# Snapshots after fewer entries than usual, so that short runs have some.
raft_snapshot_threshold = 2048
raft_trailing_logs = 1024
performance {
  raft_multiplier  = 2
  leave_drain_time = "1s"
}
acl {
  enabled        = true
  default_policy = "deny"
  tokens {
    initial_management = "${managementToken}"
    agent              = "${managementToken}"
  }
}
`;
