import { type Clock, pause } from "../../lib/env/index.ts";
import type { InstanceProbe, ServiceEntry, Tool, ToolChange } from "../../protocol/api/index.ts";
import { replacementReason, type Standby, standbyMs } from "../../protocol/catalog/deployments.ts";
import { type FileView, readCatalog, readFiles } from "../plan/files.ts";
import type { ContainerModel, DockerModel } from "./docker.ts";

const service = "api";
const destination = "/etc/nginx/upstreams.conf";
const tickMs = 50;
const probeMs = 10_000;

interface Registered {
	readonly docker: DockerModel;
	readonly container: ContainerModel;
	readonly id: string;
	/** Set while a deployment keeps it in maintenance. */
	drain?: { readonly index: number; untilMs: number } | undefined;
}

/**
 * Models the containers that are registered as `api`, the disco-template that writes them into a file, and the user's
 * proxy. That proxy holds no request, and tries another server only if a connection is refused.
 */
export class OwnProxyModel {
	/** A tool that is `gone` has died, and one that is `absent` was stopped on purpose. */
	state: "runs" | "hangs" | "gone" | "absent" | "reload fails" | "proxy is down" = "runs";
	/** How the proxy gets a change: by the template's command, by `-exec`, or through HAProxy's socket. */
	loadsBy: "command" | "exec" | "runtime" = "command";
	/** The template's `wait`. */
	waitMs = 0;
	/** Whether the template reads the service, but prints none of its instances. */
	printsNothing = false;
	/** The machine that is in maintenance. */
	nodeInMaintenance: string | undefined;
	responseMs = 200;
	/** Called when the proxy has loaded a file. */
	onLoaded = (_versions: readonly number[]) => {};
	readonly #dockers: readonly DockerModel[];
	readonly #clock: Clock;
	readonly #standbys = new Map<DockerModel, Standby>();
	#registered: Registered[] = [];
	#index = 1;
	#changes: readonly ToolChange[] = [];
	#written = { index: 1, ids: "" };
	#isWriting = false;
	#loaded: readonly Registered[] = [];
	#passingIds = "";
	#turn = 0;

	constructor(dockers: readonly DockerModel[], clock: Clock) {
		this.#dockers = dockers;
		this.#clock = clock;

		const tick = () => {
			this.#register();
			void this.#render();
			clock.after(tickMs, tick);
		};
		tick();
	}

	#register(): void {
		const present = this.#dockers.flatMap((docker) =>
			docker.running().flatMap((container) => {
				const hasName = (container.description.Env as string[]).includes(`SERVICE_80_NAME=${service}`);
				return hasName ? { docker, container, id: `${docker.node}:${container.name}:80` } : [];
			}),
		);

		this.#registered = present.map((each) => {
			const known = this.#registered.find(({ container }) => container === each.container);
			const waits = this.#standbys.get(each.docker)?.Except.includes(each.container.name) === false;
			return known ?? { ...each, drain: waits ? { index: ++this.#index, untilMs: Infinity } : undefined };
		});
		for (const each of this.#registered)
			if ((each.drain?.untilMs ?? Infinity) < this.#clock.monotonicMs()) each.drain = undefined;

		const passingIds = this.#passing.map(({ container }) => container.id).join();
		if (passingIds !== this.#passingIds) this.#index++;
		this.#passingIds = passingIds;
	}

	get #passing(): readonly Registered[] {
		return this.#registered.filter(
			(each) => each.drain === undefined && isHealthy(each) && each.docker.node !== this.nodeInMaintenance,
		);
	}

	async #render(): Promise<void> {
		if (this.#isWriting || this.state !== "runs" || this.#passingIds === this.#written.ids) return;
		this.#isWriting = true;
		await pause(this.waitMs + 10, this.#clock);

		const [passing, Index] = [this.#passing, this.#index];
		const Since = this.printsNothing ? Index : this.#written.index;
		this.#written = { index: Index, ids: this.#passingIds };
		const report = (Target: string, ...names: readonly ToolChange["Steps"][number]["Name"][]) => {
			const Steps = names.map((Name) => ({ Name, StartUs: 1, EndUs: 1 }));
			this.#changes = [...this.#changes, { Service: service, Instance: "", Target, Since, Index, Steps }];
		};

		if (this.loadsBy !== "runtime") report(destination, "render");
		await pause(this.loadsBy === "runtime" ? 10 : 300, this.#clock);
		this.#loaded = passing;
		if (this.loadsBy === "runtime") report("api", "runtime");
		else if (this.loadsBy === "command" && !this.printsNothing) report(destination, "render", "command");

		this.#isWriting = false;
		this.onLoaded(passing.map(({ container }) => container.image.version));
	}

	get #tools(): readonly Tool[] {
		if (this.state === "absent") return [];

		const State = ({ gone: "stale", "reload fails": "failed" } as const)[this.state as string] ?? "rendered";
		const Uses = [{ Kind: "service", Name: service }];
		const file = { Destination: destination, State, Uses, LeftOut: [], ChangedAt: String(this.#written.index) };
		const Files = [{ ...file, HasProxyProblem: this.state === "proxy is down" }];
		return [{ Node: "m1", Host: "m1", Ready: State === "rendered", Files, Changes: this.#changes } as unknown as Tool];
	}

	/** Returns the responses that visitors would get now. */
	responses(path: string) {
		return this.#loaded.map(({ docker, container }) => docker.respond(container, path)).filter(isConnected);
	}

	async visit(path: string): Promise<{ readonly isFailed: boolean; readonly version?: number }> {
		const listening = this.#loaded.filter(({ docker, container }) => docker.listens(container));
		const chosen = listening[this.#turn++ % listening.length];
		if (chosen === undefined) return { isFailed: true };

		const { docker, container } = chosen;
		const status = docker.respond(container, path);
		container.connections++;
		await pause(this.responseMs, this.#clock);
		container.connections--;
		return { isFailed: status !== 200 || container.status !== "running", version: container.image.version };
	}

	/** Lets the maintenance of a lost command expire. */
	endSession(): void {
		this.#standbys.clear();
		for (const { drain } of this.#registered)
			if (drain !== undefined) drain.untilMs = Math.min(drain.untilMs, this.#clock.monotonicMs() + standbyMs);
	}

	#files(docker: DockerModel, ids: readonly string[]): FileView {
		const entries = this.#registered.map((each) => {
			const maintenance = { CheckID: "_service_maintenance:", Notes: replacementReason, Status: "critical" };
			const Checks = [
				...(each.drain ? [{ ...maintenance, CreateIndex: each.drain.index }] : []),
				...(each.docker.node === this.nodeInMaintenance ? [{ CheckID: "_node_maintenance", Status: "critical" }] : []),
				...(isHealthy(each) ? [] : [{ CheckID: "docker:", Status: "critical" }]),
			];
			return { Node: { Node: each.docker.node }, Service: { ID: each.id, Service: service }, Checks };
		}) as unknown as readonly ServiceEntry[];

		const own = entries.filter(({ Node, Service }) => Node.Node === docker.node && ids.includes(Service.ID));
		return {
			instances: own.map((entry) => readCatalog(entry, entries, this.#index)),
			readings: own.flatMap((entry) => readFiles(this.#tools, entry)),
		};
	}

	async #probe({ docker, container, id }: Registered): Promise<readonly [string, InstanceProbe]> {
		const Status = docker.respond(container, "/");
		await pause(Status === "hangs" ? probeMs : 10, this.#clock);

		if (typeof Status !== "number") return [id, { State: "fails", Text: `GET / ${Status}` }];
		const State = Status === 200 ? "works" : Status === 400 ? "responds" : "fails";
		return [id, { State, Status, Text: `GET / returns ${Status}` }];
	}

	/** Returns the `DeployAgent` methods that concern the instances of one host. */
	agent(docker: DockerModel) {
		const own = (ids?: readonly string[]) =>
			this.#registered.filter((each) => each.docker === docker && (ids?.includes(each.id) ?? true));

		return {
			instances: async () =>
				own().map(({ container, id, drain }) => ({
					...{ id, service, container: container.name, hasRoute: false, isHttp: false },
					...{ isStarting: docker.health(container) === "starting", isDraining: drain !== undefined },
					...(docker.health(container) === "unhealthy" && { failingCheck: "Docker: unhealthy" }),
				})),
			setMaintenance: async (ids: readonly string[], mode: string) => {
				for (const each of own(ids))
					each.drain = mode === "off" ? undefined : { index: each.drain?.index ?? ++this.#index, untilMs: Infinity };
				this.#register();
			},
			setStandby: async (standby: Standby, enable: boolean) => {
				if (enable) this.#standbys.set(docker, standby);
				else this.#standbys.delete(docker);
			},
			files: async (ids: readonly string[]) => this.#files(docker, ids),
			probe: async (ids: readonly string[]) =>
				Object.fromEntries(await Promise.all(own(ids).map((each) => this.#probe(each)))),
		};
	}
}

const isHealthy = ({ docker, container }: Registered) => (docker.health(container) ?? "healthy") === "healthy";
const isConnected = (response: unknown) => response !== "refused";
