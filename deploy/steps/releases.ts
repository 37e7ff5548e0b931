import { DiscoError } from "../../lib/errors.ts";
import { atNode } from "../../protocol/catalog/instance-name.ts";
import type { Engine } from "../adapters/engine.ts";
import { type Host, projectOnHost } from "../adapters/hosts.ts";
import type { Context } from "../context.ts";
import { type Container, hasCompleted, isRunning, serviceName } from "../plan/container.ts";
import type { Project } from "../plan/project.ts";
import {
	addRelease,
	differsFromRelease,
	formatReleases,
	isReleaseImageName,
	parseReleases,
	type Release,
	type ReleasedImage,
	type ReleasedImages,
	releaseImageName,
	releaseRepository,
	withNewNames,
} from "../plan/releases.ts";
import { parseWithdrawals, type Withdrawals, withoutEnded } from "../plan/withdrawals.ts";
import type { Session } from "../session.ts";
import { pruneCopies } from "./copies.ts";
import type { Journal } from "./journal.ts";
import { type KnownFiles, parseKnownFiles, updateKnownFiles } from "./known-files.ts";
import type { Target } from "./target.ts";

/** The changes that a deployment has made. Services are identified as `SERVICE@NODE`. */
export interface ReleaseChanges {
	readonly removed: readonly string[];
	/** Maps each previous name to the new one. */
	readonly renamed: ReadonlyMap<string, string>;
	/** Whether the deployment changed only settings, and no image. */
	readonly hasNewSettings: boolean;
}

/** Keeps the images of a project's recent releases on its hosts, and the release history in the cluster. */
export class Releases {
	/** The releases, newest first. */
	list: readonly Release[];
	withdrawals: Withdrawals;
	files: KnownFiles;
	readonly #project: Project;
	readonly #hosts: readonly [Host, ...Host[]];
	readonly #journal: Journal;

	private constructor(text: string, project: Project, hosts: readonly [Host, ...Host[]], journal: Journal) {
		this.list = parseReleases(text);
		this.withdrawals = parseWithdrawals(text);
		this.files = parseKnownFiles(text);
		this.#project = project;
		this.#hosts = hosts;
		this.#journal = journal;
	}

	static async read(project: Project, hosts: readonly [Host, ...Host[]], journal: Journal): Promise<Releases> {
		return new Releases(await hosts[0].agent.readReleases(project.name), project, hosts, journal);
	}

	/**
	 * Returns the image that each service currently runs on each host. Prefers a container that is serving, then any
	 * running one, and then a stopped one.
	 */
	async readCurrentImages(): Promise<ReleasedImages> {
		const images: Record<string, ReleasedImage> = {};

		for (const host of this.#hosts) {
			const containers = await host.containers();
			for (const { name, image } of projectOnHost(this.#project, host).services.filter(({ isJob }) => !isJob)) {
				const key = atNode(name, host.node);
				const serviceContainers = containers.filter((container) => serviceName(container) === name);
				const serving = serviceContainers.filter(({ Name }) => this.#journal.switches.get(key)?.Serving.includes(Name));

				const container = serving.find(isRunning) ?? serviceContainers.find(isRunning) ?? serviceContainers[0];

				// A task that exits on its own, such as a migration, is not part of a release. A service that is in the last
				// release is not a task, even if it has exited.
				const isTask = serviceContainers.every(hasCompleted) && this.list[0]?.Images[key] === undefined;
				if (container !== undefined && !isTask)
					images[key] = { Name: this.#originalName(container) ?? image, Id: container.Image };
			}
		}
		return images;
	}

	/**
	 * Returns the original name of a container's image. A restored or rolled-back container refers to its image by our
	 * tag, or only by ID.
	 */
	#originalName({ Config, Image }: Container): string | undefined {
		if (!Config.Image.startsWith("sha256:") && !isReleaseImageName(this.#project.name, Config.Image))
			return Config.Image;
		return this.list.flatMap(({ Images }) => Object.values(Images)).find(({ Id }) => Id === Image)?.Name;
	}

	/**
	 * Tags the running images so that they stay available for a rollback, because containerd's image store deletes an
	 * image when a build or a pull takes over its last name. Also records them as a release, in case they were started
	 * with plain Compose.
	 */
	async preserveRunningImages(): Promise<void> {
		const { pending } = this.#journal;
		const proven: Record<string, ReleasedImage> = {};

		for (const host of this.#hosts) {
			const containers = (await host.containers()).filter(isRunning);

			for (const container of containers) {
				// Skip jobs and unselected services. Include a service that is no longer in the Compose file, because it may
				// have been renamed.
				const name = serviceName(container);
				const service = this.#project.all.find((each) => each.name === name);
				if (service !== undefined && (service.isJob || !projectOnHost(this.#project, host).services.includes(service)))
					continue;

				const key = atNode(name, host.node);
				const running = { Name: this.#originalName(container) ?? service?.image ?? name, Id: container.Image };
				const exists = await host.engine.tagImage(running.Id, releaseImageName(this.#project.name, running));

				// A container that an unfinished deployment has started may be broken, so it is not part of a release.
				// That deployment has already recorded the previous image.
				const isProven = !(key in pending);
				if (exists && isProven) proven[key] ??= running;
			}
		}

		if (Object.keys(proven).length > 0)
			await this.write(addRelease(this.list, { Time: this.#journal.timestamp(), Author: "", Images: proven }));
	}

	/**
	 * Records the images that are running after a deployment, and removes our tags from images that are no longer in a
	 * recent release.
	 */
	async record({ removed, renamed, hasNewSettings }: ReleaseChanges, context: Context): Promise<void> {
		const Images = await this.readCurrentImages();
		for (const host of this.#hosts) {
			for (const image of imagesOn(host, Images))
				await host.engine.tagImage(image.Id, releaseImageName(this.#project.name, image));
		}

		const release = { Time: this.#journal.timestamp(), Author: this.#journal.author, Images };
		await this.write(
			addRelease(
				withNewNames(this.list, renamed),
				hasNewSettings ? { ...release, HasNewSettings: true } : release,
				removed,
			),
			withoutEnded(this.withdrawals, Images),
		);
		for (const host of this.#hosts) {
			await this.#prune(host, context);
			await pruneCopies(host, this.#project.name, this.list, context);
		}
	}

	/** Records which files use the containers that a command has started. */
	async recordFiles(targets: readonly Target[]): Promise<void> {
		await this.write(this.list, this.withdrawals, await updateKnownFiles(this.files, targets));
	}

	async write(list: readonly Release[], withdrawals = this.withdrawals, files = this.files): Promise<void> {
		const text = formatReleases(list, withdrawals, files);
		if (text !== formatReleases(this.list, this.withdrawals, this.files))
			await this.#hosts[0].agent.writeReleases(this.#project.name, text);
		this.list = list;
		this.withdrawals = withdrawals;
		this.files = files;
	}

	/** Removes our tags from the images that neither a container nor a recorded release uses. */
	async #prune(host: Host, { output }: Context): Promise<void> {
		const { name: project } = this.#project;
		const used = (await host.containers()).map(({ Image }) => ({ Name: "", Id: Image }));
		const extractTag = (name: string) => name.slice(name.indexOf(":"));
		const neededTags = [...used, ...this.list.flatMap(({ Images }) => imagesOn(host, Images))].map((image) =>
			extractTag(releaseImageName(project, image)),
		);

		const names = await host.engine.imageNames(`${releaseRepository}/*`);
		for (const name of names.filter(
			(each) => isReleaseImageName(project, each) && !neededTags.includes(extractTag(each)),
		)) {
			await host.engine.removeImageName(name).catch((error: unknown) => {
				if (!(error instanceof DiscoError && error.code === "DOCKER_REFUSED")) throw error;
				output.warn(`failed to remove the old image ${name}: ${error.message}`);
			});
		}
	}

	/**
	 * Returns the services (`SERVICE@NODE`) that an unfinished deployment has left on an image that is not in the last
	 * release.
	 */
	async findUnreleased(): Promise<readonly string[]> {
		const [last] = this.list;
		const pending = Object.keys(this.#journal.pending);
		if (last === undefined || pending.length === 0) return [];

		const present = Object.entries(await this.readCurrentImages());
		return present.flatMap(([key, image]) =>
			pending.includes(key) && differsFromRelease({ [key]: image }, last) ? key : [],
		);
	}

	/** Warns about the selected services that the last release also ran on machines that this command leaves out. */
	async warnAboutUnlistedHosts({ output, userOptions }: Session): Promise<void> {
		const [{ nodes, agent }] = this.#hosts;
		const isCovered = (name: string, node: string) =>
			this.#hosts.some((host) => host.node === node && !host.skipped.includes(name));
		const others = this.#project.services
			.flatMap(({ name }) => nodes.map((node) => ({ name, node })))
			.filter(({ name, node }) => !isCovered(name, node) && this.list[0]?.Images[atNode(name, node)] !== undefined);
		if (others.length === 0) return;

		// A machine that does not report may still have the containers.
		const { reported = {} } = await agent.readLock(this.#project.name, { withContainers: true });
		const left = others.filter(({ name, node }) => reported[node]?.some(({ Service }) => Service === name) ?? true);
		if (left.length === 0) return;

		const names = left.map(({ name, node }) => atNode(name, node)).join(", ");
		const reason = userOptions.hasListedHosts
			? `has left x-disco.hosts. Once you no longer need it or its data, run this on that machine: docker compose -p ${this.#project.name} rm -fs ${[...new Set(left.map(({ name }) => name))].join(" ")}`
			: "is not listed with -H";
		output.warn(`not changing ${names}, which ran in the last release, but ${reason}`);
	}
}

function imagesOn({ node }: Host, images: ReleasedImages): readonly ReleasedImage[] {
	return Object.entries(images).flatMap(([key, image]) => (key.endsWith(`@${node}`) ? image : []));
}

/**
 * Returns a name that currently points to the image: its original name, or else our tag. Returns undefined if neither
 * does.
 */
export async function findImageName(
	engine: Engine,
	project: string,
	image: ReleasedImage,
): Promise<string | undefined> {
	for (const name of [image.Name, releaseImageName(project, image)])
		if ((await engine.image(name))?.Id === image.Id) return name;
	return undefined;
}
