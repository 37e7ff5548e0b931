import { hash } from "node:crypto";
import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Project, Service } from "../plan/project.ts";
import { type ContainerModel, type DockerModel, type ImageModel, serviceOf } from "./docker.ts";

const startupMs = 300;
const hashLabel = "com.docker.compose.config-hash";

/** Models Compose for one project on one host. docs/internals/deploy.md lists the modelled behaviours. */
export class ComposeModel {
	readonly #docker: DockerModel;
	readonly #project: Project;
	readonly #clock: Clock;
	readonly #registry: ReadonlyMap<string, ImageModel>;

	constructor(docker: DockerModel, project: Project, registry: ReadonlyMap<string, ImageModel>, clock: Clock) {
		this.#docker = docker;
		this.#project = project;
		this.#registry = registry;
		this.#clock = clock;
	}

	async listServices() {
		return this.#project.all.map(({ name }) => name);
	}

	async withImages(services: readonly Service[]) {
		const all = this.#project.all.map((service) => services.find(({ name }) => name === service.name) ?? service);
		return new ComposeModel(this.#docker, { ...this.#project, all }, this.#registry, this.#clock);
	}

	async fetchImages(_how: string, names: readonly string[]) {
		for (const { image } of names.map((name) => this.#service(name)))
			this.#docker.names.set(image, this.#registry.get(image) as ImageModel);
	}

	async findOutdated({ services }: Project) {
		return new Set(
			services
				.flatMap((service) => this.#own(service).filter((each) => this.#isOutdated(each, service)))
				.map(({ name }) => name),
		);
	}

	async up(name: string, options: readonly string[]): Promise<void> {
		await pause(startupMs, this.#clock);
		const docker = this.#docker;
		const service = this.#service(name);
		const scale = Number(/--scale=\S+=(\d+)/.exec(options.join(" "))?.[1] ?? service.replicas);

		// Scaling down removes the outdated containers first.
		const isOutdated = (each: ContainerModel) => !options.includes("--no-recreate") && this.#isOutdated(each, service);
		for (const surplus of this.#own(service)
			.sort((a, b) => Number(isOutdated(a)) - Number(isOutdated(b)))
			.slice(scale)) {
			await docker.stop(surplus);
			docker.remove(surplus);
		}

		for (const old of this.#own(service).filter((each) => options.includes("--force-recreate") || isOutdated(each))) {
			const successor = docker.create(`${old.id.slice(0, 12)}_${old.name}`, this.#describe(service));
			await docker.stop(old);
			docker.remove(old);
			successor.name = old.name.replace(/^\w{12}_/, "");
		}

		while (this.#own(service).length < scale) {
			const last = Math.max(0, ...this.#own(service).map((each) => Number(each.name.split("-").at(-1))));
			docker.create(`${this.#project.name}-${name}-${last + 1}`, this.#describe(service));
		}
		for (const container of this.#own(service)) docker.start(container);
	}

	/** A plain `docker compose up -d`. */
	async upAll(): Promise<void> {
		const names = this.#project.all.map(({ name }) => name);
		await this.fetchImages("pull", names);
		for (const name of names) await this.up(name, []);
	}

	#service(name: string): Service {
		const service = this.#project.all.find((each) => each.name === name);
		if (service === undefined) throw new DiscoError("DEPLOY_FAILED", `no such service: ${name}`);
		return service;
	}

	#own({ name }: Service): ContainerModel[] {
		return this.#docker.all.filter((container) => serviceOf(container) === name);
	}

	#isOutdated({ description, image }: ContainerModel, service: Service): boolean {
		const hasSameHash = description.Labels[hashLabel] === this.#describe(service).Labels[hashLabel];
		return !hasSameHash || image.Id !== this.#docker.findImage(service.image)?.Id;
	}

	#describe({ name, image, definition, sources }: Service) {
		const { environment = {}, volumes = [], network_mode } = definition;
		const Mounts = volumes.map(({ type, target }) => ({ Type: type, Source: sources.get(target), Target: target }));

		// Compose chooses the first container of the service whose network is shared.
		const [owner] = this.#docker.all.filter((each) => network_mode === `service:${serviceOf(each)}`);
		const NetworkMode = owner === undefined ? "default" : `container:${owner.id}`;

		return {
			Image: image,
			Hostname: "",
			...this.#docker.findImage(image)?.Config,
			Env: Object.entries(environment).map((pair) => pair.join("=")),
			Labels: {
				"com.docker.compose.project": this.#project.name,
				"com.docker.compose.service": name,
				[hashLabel]: hash("sha256", JSON.stringify([image, environment, Mounts, NetworkMode])),
			},
			...("healthcheck" in definition && {
				Healthcheck: { Test: ["CMD", "check"], ...(definition.healthcheck as object) },
			}),
			HostConfig: {
				NetworkMode,
				PidMode: "",
				IpcMode: "",
				Mounts,
				RestartPolicy: { Name: definition.restart ?? "no" },
			},
		};
	}
}
