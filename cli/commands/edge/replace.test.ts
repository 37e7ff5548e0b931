import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Container, ContainerOptions } from "./engine.ts";
import { type Dependencies, replaceContainer } from "./replace.ts";

// In this model of Docker, an image's name is both the ID of its container and what that container does.
// test/docker/edge-commands.test.ts runs the real image.

/** Returns the command's error, the containers that remain, and whether the one with the ports was ever stopped. */
async function replaceWith(image: string, { oldProblem = "", others = {} } = {}) {
	const names = new Map<string, string>(Object.entries({ old: "disco", ...others }));
	const problems: Record<string, string> = { old: oldProblem, copy: oldProblem, unhealthy: "a program exited" };
	let holder = "old";
	let hadGap = false;

	const describe = (Id: string) =>
		({ Id, Name: `/${names.get(Id)}`, State: { Running: true }, RestartCount: Number(Id === "exits") }) as Container;
	const engine: Dependencies["engine"] = {
		inspect: async (name) => [...names].flatMap((entry) => (entry.includes(name) ? describe(entry[0]) : []))[0],
		async create(name, { Image }) {
			if (Image === "refused" || [...names.values()].includes(name)) throw new Error("refused");
			names.set(Image, name);
			return Image;
		},
		async start(id) {
			if (id !== "exits" && id !== "hangs") holder = id;
		},
		rename: async (id, name) => void names.set(id, name),
		async remove(id) {
			hadGap ||= id === holder;
			names.delete(id);
		},
		readState: async (id) => ({ holder, problem: id === holder ? problems[id] || undefined : "waiting" }),
		readLog: async () => "",
	};

	const clock = new FakeClock();
	const plan = { next: { Image: image } as ContainerOptions, present: { Image: "copy" } as ContainerOptions };
	const result = replaceContainer(describe("old"), plan, { engine, clock, drainMs: 0, print() {} }).catch(errorMessage);
	await clock.advanceAsync(400_000);
	return { error: await result, containers: Object.fromEntries(names), hadGap };
}

it("removes the old container after the new one has taken over", async () => {
	expect(await replaceWith("good")).toEqual({ error: undefined, containers: { good: "disco" }, hadGap: false });
});

it.each([
	["refused", "old"],
	["exits", "old"],
	["hangs", "old"],
	["unhealthy", "copy"],
])("goes back without a gap if the new container is one that %s", async (image, serving) => {
	expect(await replaceWith(image)).toEqual({
		error: expect.stringContaining("previous settings and image are serving"),
		containers: { [serving]: "disco" },
		hadGap: false,
	});
});

it("accepts a problem that the old container had too", async () => {
	const result = await replaceWith("unhealthy", { oldProblem: "a program exited" });
	expect(result).toEqual({ error: undefined, containers: { unhealthy: "disco" }, hadGap: false });
});

it("changes nothing during another handover", async () => {
	expect(await replaceWith("good", { others: { other: "disco-old" } })).toMatchObject({
		error: expect.stringContaining("disco-old exists"),
		containers: { old: "disco", other: "disco-old" },
	});
});
