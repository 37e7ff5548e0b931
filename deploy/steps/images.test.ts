import { expect, it } from "vitest";
import type { Host } from "../adapters/hosts.ts";
import type { Context } from "../context.ts";
import { parseProject } from "../plan/project.ts";
import { fetchImages } from "./images.ts";

interface Situation {
	readonly local?: readonly string[];
	readonly registry?: readonly string[];
	readonly pull?: boolean;
	readonly build?: boolean;
}

/** Returns the pulls, builds and warnings, followed by the error, if any. Local images are for amd64. */
async function fetchFor(services: object, { local = [], registry = [], pull = false, build = false }: Situation) {
	const project = parseProject(JSON.stringify({ name: "shop", services }));
	const images = new Set(local);
	const events: string[] = [];

	async function fetch(how: string, image: string): Promise<void> {
		events.push(`${how} ${image}`);
		if (how === "pull" && !registry.includes(image)) throw new Error("denied");
		images.add(image);
	}

	const host = {
		node: "m1",
		containers: async () => [],
		engine: { image: async (name: string) => (images.has(name) ? { Id: name, Architecture: "amd64" } : undefined) },
		compose: {
			fetchImages: (how: string, [name]: string[]) =>
				fetch(how, project.services.find((service) => service.name === name)?.image ?? ""),
			buildForOnePlatform: () => fetch("build one", "a"),
			pullImage: (image: string) => fetch("pull", image),
		},
	} as unknown as Host;
	const output = { line() {}, showWaiting() {}, warn: () => events.push("warning") };
	const context = { output, signal: new AbortController().signal } as unknown as Context;

	await fetchImages(project, host, { pull, build }, context).catch((error: Error) => events.push(error.message));
	return events.join(", ");
}

const plain = { image: "a" };
const built = { image: "a", build: {} };
const everywhere = { local: ["a"], registry: ["a"] };
const hook = { pre_start: [{ image: "b" }, {}] };

it.each<[object, Situation, string]>([
	[{ web: plain }, everywhere, ""],
	[{ web: plain }, { local: ["a"], pull: true }, "pull a, failed to pull a on m1: denied"],
	[{ web: { ...plain, scale: 0 } }, {}, ""],

	[{ web: built }, {}, "pull a, warning, build a"],
	[{ web: built }, { registry: ["a"] }, "pull a"],
	[{ web: built }, { local: ["a"], pull: true }, "pull a, warning"],
	[{ web: built }, { ...everywhere, pull: true, build: true }, "build a"],
	[{ web: { build: {} } }, { pull: true }, "build shop-web"],
	[{ app: plain, web: built }, {}, "pull a, warning, build a"],
	[{ app: { image: "shop-base" }, base: { build: {}, scale: 0 } }, {}, "build shop-base"],

	[{ web: { ...plain, pull_policy: "always" } }, everywhere, "pull a"],
	[{ web: { ...plain, pull_policy: "daily" } }, { local: ["a"] }, "pull a, warning"],
	[{ web: { ...plain, pull_policy: "never" } }, { registry: ["a"] }, "the image a of web is missing on m1"],
	[{ web: { ...plain, pull_policy: "never" } }, { ...everywhere, pull: true }, "pull a"],
	[{ web: { ...plain, pull_policy: "never" } }, { local: ["a"], pull: true }, "pull a, warning"],
	[{ web: { ...built, pull_policy: "build" } }, everywhere, "build a"],
	[{ web: { ...built, pull_policy: "build" } }, { ...everywhere, pull: true }, "pull a"],
	[{ web: { ...built, pull_policy: "build" } }, { local: ["a"], pull: true }, "pull a, warning, build a"],

	[{ web: { ...plain, platform: "linux/x86_64" } }, everywhere, ""],
	[{ web: { ...plain, platform: "linux/arm64/v8" } }, everywhere, "pull a"],
	[{ web: { ...plain, build: { platforms: ["linux/amd64", "linux/arm64"] } } }, { build: true }, "build one a"],

	[{ web: { ...plain, ...hook } }, { local: ["a"], registry: ["b"] }, "pull b"],
	[{ web: { ...plain, ...hook, pull_policy: "never" } }, everywhere, "the image b of web is missing on m1"],
	[{ web: { ...plain, volumes: [{ type: "image", source: "b" }] } }, { local: ["a"], registry: ["b"] }, "pull b"],
])("fetches the images of %j with %j", async (services, situation, expected) => {
	expect(await fetchFor(services, situation)).toBe(expected);
});
