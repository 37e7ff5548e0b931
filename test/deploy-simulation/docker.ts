import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";

/**
 * How the program in an image behaves. With `page` and `page-hangs`, only one page fails, and no probe requests it.
 * With `converts`, it writes to its log for 100 seconds before it listens.
 */
export type Behaviour =
	| "good"
	| "slow"
	| "very-slow"
	| "converts"
	| "crashes"
	| "hangs"
	| "400"
	| "500"
	| "page"
	| "page-hangs";

export interface ImageModel {
	readonly Id: string;
	readonly role: "web" | "worker" | "job" | "database" | "nginx";
	readonly behaviour: Behaviour;
	readonly version: number;
}

export interface ContainerModel {
	id: string;
	name: string;
	// biome-ignore lint/suspicious/noExplicitAny: the description is Docker's JSON
	description: any;
	image: ImageModel;
	status: "created" | "running" | "exited";
	exitCode: number;
	startedMs: number;
	address: string;
	/** The addresses that nginx resolved at startup. */
	upstreams: readonly string[];
}

const healthIntervalMs = 30_000;
const callMs = 5;
const startTimesMs: Partial<Record<Behaviour, number>> = { slow: 20_000, "very-slow": 150_000, converts: 100_000 };

export const serviceOf = ({ description }: ContainerModel): string => description.Labels["com.docker.compose.service"];

/** A Docker engine with containerd's image store, which deletes an image when its last name is removed. */
export class DockerModel {
	readonly node: string;
	readonly all: ContainerModel[] = [];
	readonly names = new Map<string, ImageModel>();
	missingPaths: readonly string[] = [];
	/** Called before a container starts. */
	onStart = (_container: ContainerModel) => {};
	readonly #clock: Clock;
	#created = 0;

	constructor(node: string, clock: Clock) {
		this.node = node;
		this.#clock = clock;
	}

	running(service?: string): ContainerModel[] {
		return this.all.filter(
			(each) => each.status === "running" && (service === undefined || serviceOf(each) === service),
		);
	}

	listens(container: ContainerModel): boolean {
		const { role, behaviour } = container.image;
		const startMs = startTimesMs[behaviour] ?? (role === "nginx" ? 200 : 1_500);
		const hasPort = role !== "worker" && role !== "job" && behaviour !== "crashes";
		return container.status === "running" && hasPort && this.#clock.monotonicMs() - container.startedMs >= startMs;
	}

	health(container: ContainerModel): "starting" | "healthy" | undefined {
		if (container.description.Healthcheck === undefined) return undefined;
		return this.#clock.monotonicMs() - container.startedMs < healthIntervalMs ? "starting" : "healthy";
	}

	/** Returns the status of a request, or what happens instead. */
	respond(container: ContainerModel, path: string): number | "refused" | "hangs" {
		if (!this.listens(container)) return "refused";
		const { role, behaviour } = container.image;

		if (role === "nginx") {
			const upstream = this.running("web").find(({ address }) => container.upstreams.includes(address));
			const response = upstream === undefined ? "refused" : this.respond(upstream, path);
			return response === "refused" ? 502 : response;
		}
		if (behaviour === "page") return path === "/" ? 200 : 500;
		if (behaviour === "page-hangs") return path === "/" ? 200 : "hangs";
		return behaviour === "hangs" ? behaviour : Number(behaviour) || 200;
	}

	findImage(name: string): ImageModel | undefined {
		return this.names.get(name) ?? [...this.names.values()].find(({ Id }) => Id === name);
	}

	// biome-ignore lint/suspicious/noExplicitAny: the description is Docker's JSON
	create(name: string, description: any): ContainerModel {
		const image = this.findImage(description.Image);
		if (image === undefined) throw new DiscoError("DOCKER_NOT_FOUND", `No such image: ${description.Image}`);
		if (this.all.some((each) => each.name === name)) throw new DiscoError("DOCKER_REFUSED", `${name} is in use`);

		const id = `${this.node.slice(1)}${(++this.#created).toString(16).padStart(11, "0")}`.padEnd(64, "0");
		const stopped = { status: "created", exitCode: 0, startedMs: 0, address: "", upstreams: [] } as const;
		const container: ContainerModel = { id, name, description, image, ...stopped };
		this.all.push(container);
		return container;
	}

	start(container: ContainerModel): void {
		if (container.status === "running") return;
		this.onStart(container);

		// A new address for each start is the harder case for a proxy.
		const startedMs = this.#clock.monotonicMs();
		const upstreams = this.running("web").map(({ address }) => address);
		Object.assign(container, { status: "running", startedMs, upstreams, address: `10.0.0.${++this.#created}` });

		const { role, behaviour } = container.image;
		const lacksUpstream = role === "nginx" && upstreams.length === 0;
		if (role !== "job" && behaviour !== "crashes" && !lacksUpstream) return;

		this.#clock.after(700, () => {
			if (container.startedMs === startedMs && container.status === "running")
				Object.assign(container, { status: "exited", exitCode: role === "job" ? 0 : 1 });
		});
	}

	async stop(container: ContainerModel): Promise<void> {
		if (container.status !== "running") return;
		await pause(100, this.#clock);
		container.status = "exited";
	}

	remove(container: ContainerModel): void {
		const at = this.all.indexOf(container);
		if (at >= 0) this.all.splice(at, 1);
	}

	inspect(container: ContainerModel) {
		const { id, name, description, image, status, exitCode, address } = container;
		const { HostConfig, NetworkingConfig: _, ...Config } = description;
		const health = this.health(container);

		return {
			...{ Id: id, Name: name, Image: image.Id, RestartCount: 0, Config, HostConfig },
			State: {
				Status: status,
				ExitCode: exitCode,
				OOMKilled: false,
				...(health && { Health: { Status: health, Log: [] } }),
			},
			Mounts: HostConfig.Mounts.map(({ Type, Source, Target }: Record<string, string>) => ({
				...{ Type, Source, Destination: Target, RW: true },
				...(Type === "volume" && { Name: Source }),
			})),
			NetworkSettings: { Networks: { default: { IPAddress: status === "running" ? address : "" } } },
		};
	}

	/** Returns the `Engine` methods. */
	engine() {
		const byId = (id: string) => this.all.find((each) => each.id === id);
		const existing = (id: string) => {
			const container = byId(id);
			if (container === undefined) throw new DiscoError("DOCKER_NOT_FOUND", "No such container");
			return container;
		};
		const stop = async ({ Id }: { Id: string }) => (byId(Id) ? this.stop(existing(Id)) : undefined);

		return {
			image: async (name: string) => this.findImage(name),
			imageNames: async () => [...this.names.keys()],
			removeImageName: async (name: string) => void this.names.delete(name),
			tagImage: async (id: string, name: string) => {
				const image = this.findImage(id);
				return image !== undefined && this.names.set(name, image) !== undefined;
			},
			nowMs: async () => this.#clock.nowMs(),
			lastLogLines: async (id: string) =>
				byId(id)?.image.behaviour === "converts" ? ["step 1", "step 2"] : Array(10).fill("waiting for the database"),
			lacksPath: async (path: string) => this.missingPaths.includes(path),
			download: async () => undefined,
			processes: async (id: string) => [existing(id).image.role === "nginx" ? "nginx: master process" : "node"],
			create: async (name: string, description: object) => this.create(name, description).id,
			rename: async (id: string, name: string) => void Object.assign(existing(id), { name }),
			start: async (id: string) => this.start(existing(id)),
			stop,
			restart: async (container: { Id: string }) => {
				await stop(container);
				this.start(existing(container.Id));
			},
			stopAndRemove: async (container: { Id: string }) => {
				await stop(container);
				if (byId(container.Id)) this.remove(existing(container.Id));
			},
			// The health command and the search for open ports have the same result here.
			startCommand: async (id: string) => {
				await pause(callMs, this.#clock);
				const code = this.listens(existing(id)) ? 0 : 1;
				return async () => code;
			},
		};
	}
}
