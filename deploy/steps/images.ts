import { errorMessage } from "../../lib/errors.ts";
import type { Host } from "../adapters/hosts.ts";
import type { Context } from "../context.ts";
import { deployError } from "../errors.ts";
import {
	buildsSeveralPlatforms,
	hookImages,
	type ImageUse,
	listImageUses,
	matchesPlatform,
} from "../plan/image-uses.ts";
import type { Project } from "../plan/project.ts";

/** Whether `-build` and `-pull` were specified, which override the services' `pull_policy`. */
export interface ImageOptions {
	readonly build: boolean;
	readonly pull: boolean;
}

/**
 * Matches the policies that pull periodically. We pull on every run instead. Compose measures the period from the time
 * when the image was last tagged, and each deployment tags the image for a rollback, so the period might never expire.
 */
const periodicPolicyPattern = /^(?:daily|weekly|every_)/;

/**
 * Pulls and builds the images that `docker compose up` would, so that a missing image stops the command before it
 * changes anything.
 */
export async function fetchImages(project: Project, host: Host, forced: ImageOptions, context: Context): Promise<void> {
	const uses = listImageUses(project);
	const fetcher = new ImageFetcher(project, host, forced, context);

	for (const use of uses) await fetcher.pullIfDue(use);
	for (const use of uses) await fetcher.buildIfDue(use);

	for (const { image, service } of uses) {
		if ((await host.engine.image(image)) === undefined)
			throw deployError(`the image ${image} of ${service.name} is missing on ${host.node}`);
	}
}

/** Pulls and builds each image at most once on one host. */
class ImageFetcher {
	readonly #project: Project;
	readonly #host: Host;
	readonly #forced: ImageOptions;
	readonly #context: Context;
	/** The error of each pull, or undefined if it succeeded. */
	readonly #pulls = new Map<string, string | undefined>();
	readonly #built = new Set<string>();

	constructor(project: Project, host: Host, forced: ImageOptions, context: Context) {
		this.#project = project;
		this.#host = host;
		this.#forced = forced;
		this.#context = context;
	}

	async pullIfDue(use: ImageUse): Promise<void> {
		if (!(await this.#isPullDue(use))) return;

		const key = pullKey(use);
		const isFirst = !this.#pulls.has(key);
		if (isFirst) this.#pulls.set(key, await this.#pull(use));
		const failure = this.#pulls.get(key);
		if (failure === undefined) return;

		// A failed pull is fatal, unless the image can be built, or a local copy exists and the policy allows using it.
		const isMissing = await this.#isMissing(use);
		const allowsLocalCopy = use.kind === "volume" || use.policy === "never" || periodicPolicyPattern.test(use.policy);
		if (use.builder === undefined && (isMissing || !allowsLocalCopy))
			throw deployError(`failed to pull ${use.image} on ${this.#host.node}: ${failure}`);

		const willBuild = isMissing || use.builder?.definition.pull_policy === "build";
		const fallback = willBuild ? "it will be built instead" : "the host's local copy will be used";
		if (isFirst)
			this.#context.output.warn(`failed to pull ${use.image} on ${this.#host.node}, so ${fallback}: ${failure}`);
	}

	async buildIfDue(use: ImageUse): Promise<void> {
		const { builder } = use;
		if (builder === undefined) return;

		const key = pullKey(use);
		const wasPulled = this.#pulls.has(key) && this.#pulls.get(key) === undefined;
		if (wasPulled || this.#built.has(builder.image)) return;

		const isForced = this.#forced.build || builder.definition.pull_policy === "build";
		if (!isForced && !(await this.#isMissing(use))) return;

		this.#built.add(builder.image);
		this.#announce("Building", builder.image);

		const { compose } = this.#host;
		const { signal } = this.#context;
		const building = buildsSeveralPlatforms(builder)
			? compose.buildForOnePlatform(this.#project, builder.name, signal)
			: compose.fetchImages("build", [builder.name], signal);
		await building.catch((error: unknown) => {
			throw deployError(`failed to build ${builder.image} on ${this.#host.node}: ${errorMessage(error)}`);
		});
	}

	async #isPullDue(use: ImageUse): Promise<boolean> {
		const { builder, policy } = use;

		// Do not pull an image that will be built anyway, or whose name Compose has generated because the service has no
		// `image`. No registry has such an image.
		if (builder !== undefined && (this.#forced.build || builder.definition.image === undefined)) return false;
		if (this.#forced.pull) return true;

		if (policy === "never" || policy === "build" || builder?.definition.pull_policy === "build") return false;
		return policy === "always" || periodicPolicyPattern.test(policy) || this.#isMissing(use);
	}

	/** Pulls an image. Returns the error message if the pull fails. */
	async #pull({ image, service, kind, platform }: ImageUse): Promise<string | undefined> {
		const { compose } = this.#host;
		const { signal } = this.#context;
		this.#announce("Pulling", image);

		// Prefer Compose, because it also reads DOCKER_DEFAULT_PLATFORM from `.env`. However, it cannot pull a service's
		// image without also pulling those of its hooks.
		const usesCompose = kind === "service" && hookImages(service).length === 0;
		try {
			if (usesCompose) await compose.fetchImages("pull", [service.name], signal);
			else await compose.pullImage(image, platform, signal);
			return undefined;
		} catch (error) {
			signal.throwIfAborted();
			return errorMessage(error);
		}
	}

	#announce(activity: "Pulling" | "Building", image: string): void {
		this.#context.output.line(`${activity} ${image} on ${this.#host.node}.`);
		this.#context.output.showWaiting("waiting for images");
	}

	async #isMissing({ image, platform }: ImageUse): Promise<boolean> {
		const local = await this.#host.engine.image(image);
		return local === undefined || !matchesPlatform(local, platform);
	}
}

function pullKey({ image, platform }: ImageUse): string {
	return `${image} ${platform ?? ""}`;
}
