import { errorMessage } from "../../../../lib/errors.ts";
import type { Host } from "../adapters/hosts.ts";
import type { Context } from "../context.ts";
import { deployError } from "../errors.ts";
import { isRunning, serviceName } from "../plan/container.ts";
import type { Project, Service } from "../plan/project.ts";

export interface ImageOptions {
	readonly build: boolean;
	readonly pull: boolean;
}

/** Builds and pulls what `docker compose up` would, so that a missing image stops the command before its first change. */
export async function fetchImages(
	project: Project,
	host: Host,
	always: ImageOptions,
	{ output, signal }: Context,
): Promise<void> {
	const services = project.services.filter(({ replicas }) => replicas > 0);
	const isMissing = async ({ image }: Service) => (await host.engine.image(image)) === undefined;
	const fetched = new Set<string>();

	async function fetch(how: "pull" | "build", { name, image }: Service): Promise<void> {
		if (fetched.has(`${how} ${image}`)) return;
		fetched.add(`${how} ${image}`);

		await keepRunningImage(project, name, host);
		output.line(`${how === "pull" ? "Pulling" : "Building"} ${image} on ${host.node}.`);
		output.waiting("waiting for images");
		await host.compose.fetchImages(how, [name], signal).catch((error: unknown) => {
			throw deployError(`failed to ${how} ${image} on ${host.node}: ${errorMessage(error)}`);
		});
	}

	// Services that can be built come first, because others may use their images.
	const buildable = services.filter(({ definition }) => definition.build !== undefined);
	for (const service of new Set([...buildable, ...services])) {
		const { image, build, pull_policy: policy = "missing" } = service.definition;
		const mustBuild = build !== undefined && (always.build || policy === "build");
		const isBuiltByOther = build === undefined && buildable.some((other) => other.image === image);
		const mayPull = image !== undefined && policy !== "never" && !mustBuild && !isBuiltByOther;
		const mustRefresh = always.pull || /^(?:always|daily|weekly|every_)/.test(policy);

		// Compose ignores a failed pull of an image that it can build.
		if (mayPull && (mustRefresh || (await isMissing(service)))) await fetch("pull", service);
		if (mustBuild || (build !== undefined && (await isMissing(service)))) await fetch("build", service);
		if (await isMissing(service))
			throw deployError(`the image ${service.image} of ${service.name} is missing on ${host.node}`);
	}
}

/** Tags the image that a service runs, because containerd's image store drops an image when its last tag moves. A rollback needs it. */
async function keepRunningImage(project: Project, service: string, host: Host): Promise<void> {
	const running = (await host.containers()).find((each) => isRunning(each) && serviceName(each) === service);
	if (running === undefined) return;

	await host.engine.tagImage(running.Image, "disco-previous", `${project.name}.${service}`.slice(0, 128));
}
