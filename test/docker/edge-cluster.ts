import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type DockerEngine, startEngine } from "../support/docker-engine.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { type EdgeMachine, edgeMachine } from "./edge-machine.ts";

/**
 * Three machines with their own engines, whose containers get the same addresses. Their bridge is in the network
 * namespace of the caller's engine.
 */
export class ThreeMachines {
	readonly all: EdgeMachine[] = [];
	readonly #engines: DockerEngine[] = [];
	readonly #cables: ChildProcess[] = [];
	readonly #network: string;

	/** Per-machine overrides of the suite's Docker version. */
	readonly #versions: Readonly<Record<number, string>>;

	/** `network` is the first three octets of the machines' addresses. The caller's address ends in 100. */
	constructor(network: string, versions: Readonly<Record<number, string>> = {}) {
		this.#versions = versions;
		this.#network = network;
	}

	readonly at = (at: number) => this.all[at] as EdgeMachine;
	readonly addressOf = (at: number) => `${this.#network}.${at + 1}`;

	async start(...images: readonly string[]): Promise<void> {
		// Docker's rules would otherwise drop the packets that cross this bridge.
		const bridge = `ip link add machines address 02:00:00:00:00:64 up type bridge; ip addr add ${this.#network}.100/24 dev machines
			iptables -I FORWARD -i machines -j ACCEPT`;
		await succeed("sh", ["-ec", bridge]);

		// Saving the images takes more time than loading them, so it is done once.
		const dir = mkdtempSync(join(tmpdir(), "disco-images-"));
		const archive = join(dir, "images.tar");
		const saved = succeed("docker", ["save", "-o", archive, "disco-edge", ...images], { timeoutMs: 420_000 });

		const starts = [0, 1, 2].map(async (at) => {
			await saved;
			const engine = await startEngine(this.#versions[at]);
			this.#engines[at] = engine;
			this.all[at] = edgeMachine(engine.inside, join(engine.dir, "docker.sock"));
			const inside = engine.inside.join(" ");
			const namespace = readFileSync(join(engine.dir, "netns"), "utf8").trim();
			const script = `ip link add machine${at} type veth peer name lan netns ${namespace}
				ip link set machine${at} master machines up
				${inside} sh -ec 'ip addr flush dev v0; ip addr add ${this.addressOf(at)}/24 dev lan; ip link set lan up'
				${inside} docker load -i ${archive}`;
			await succeed("sh", ["-ec", script], { timeoutMs: 420_000 });
		});

		await Promise.allSettled(starts);
		rmSync(dir, { recursive: true });
		await Promise.all(starts);
	}

	/** Runs the commands in docs/start/three-machines.md, and returns the join token. */
	async formCluster(...options: readonly string[]): Promise<string> {
		const start = (at: number, ...words: readonly string[]) =>
			this.at(at).start(words, [...this.at(at).socketOptions, `--hostname=m${at}`, ...options]);
		await start(0, "init");
		const create = () => this.at(0).disco("cluster", "token", "create", "-uses=2", "server");
		const [token = ""] = /disco-join-\S+/.exec(await eventually("a join token", create, 90_000)) ?? [];
		await Promise.all([1, 2].map((at) => start(at, "join", token)));
		return token;
	}

	async allVote(): Promise<void> {
		const voters = async () => (await this.at(0).disco("operator", "raft", "list-peers")).match(/ true /g)?.length;
		await eventually("three servers vote", async () => (await voters()) === 3, 90_000);
	}

	/** Returns the routes of each machine and the logs of all its containers, to explain a failure. */
	async describe(): Promise<string> {
		const script = `docker ps -a; docker exec disco disco routes; docker exec disco disco routes log | tail
			for id in $(docker ps -aq); do docker logs -t --tail 60 $id; done`;
		const outcomes = await Promise.all(
			this.all.map(({ command }) => outcome(...command("sh", "-c", `exec 2>&1; ${script}`))),
		);
		return outcomes.map(({ stdout }, at) => `machine ${at}:\n${stdout}`).join("\n");
	}

	/** Stops a machine's disco-edge while Docker does not respond, as happens when Docker itself shuts down. */
	async stopWithDocker(at: number): Promise<void> {
		const { docker } = this.at(at);
		const edgePid = Number(await docker("inspect", "-f", "{{.State.Pid}}", "disco"));
		const enginePid = Number(readFileSync(join(this.#engines[at]?.dir ?? "", "dockerd.pid"), "utf8"));
		await docker("update", "--restart=no", "disco");

		process.kill(enginePid, "SIGSTOP");
		try {
			process.kill(edgePid, "SIGTERM");
			await eventually("disco-edge has stopped", () => !existsSync(`/proc/${edgePid}/exe`));
		} finally {
			process.kill(enginePid, "SIGCONT");
		}

		await docker("wait", "disco");
		await docker("update", "--restart=unless-stopped", "disco");
	}

	/** Unplugs or plugs in a machine's cable. */
	async setCable(at: number, state: "up" | "down"): Promise<void> {
		await succeed("ip", ["link", "set", `machine${at}`, state]);
	}

	/** Delays and drops the packets on a machine's cable, in both directions. */
	async lengthenCable(at: number, { delayMs, lossPercent }: Record<"delayMs" | "lossPercent", number>): Promise<void> {
		const words = ["test/support/slow-cable.py", `near${at}`, `far${at}`, `${delayMs}`, `${lossPercent}`];
		const cable = spawn("python3", words, { stdio: ["pipe", "pipe", "inherit"] });
		this.#cables.push(cable);
		await once(cable.stdout, "readable");
		const script = `ip link add cable${at} up type bridge; iptables -I FORWARD -i cable${at} -j ACCEPT
			ip link set machine${at} master cable${at}; ip link set far${at} master cable${at}; ip link set near${at} master machines`;
		await succeed("sh", ["-ec", script]);
	}

	async stop(): Promise<void> {
		const ends = this.#engines.map(async ({ inside: [program, ...args], stop }) => {
			await succeed(program, [...args, "sh", "-c", "docker ps -q | xargs -r docker rm -f"]).finally(stop);
		});
		await Promise.all(ends);
		// The kernel removes a cable with its machine's namespace, but may take minutes, and the next cluster needs the
		// name.
		const script = "for at in 0 1 2; do ip link delete machine$at || ! ip link show machine$at; done";
		await succeed("sh", ["-ec", script]);
		for (const cable of this.#cables) cable.stdin?.end();
		for (const bridge of ["machines", ...this.#cables.map((_, at) => `cable${at}`)])
			await succeed("ip", ["link", "delete", bridge]);
	}
}
