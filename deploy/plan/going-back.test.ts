import { expect, it } from "vitest";
import { findNewerSinceMs } from "./going-back.ts";
import type { Update } from "./plan.ts";

const at = (hour: number) => `2026-03-01T0${hour}:00:00Z`;
const release = (Id: string, hour: number) => ({ Time: at(hour), Author: "", Images: { "web@m1": { Name: "", Id } } });
const releases = [release("c", 6), release("b", 4), release("a", 2)];

it.each([
	["the newer image's first container", "c", 5, "b", 5],
	["a container that a change of settings has recreated", "c", 7, "b", 4],
	["a container that is two releases ahead", "c", 5, "a", 2],
	["the container of an unfinished deployment", "d", 8, "c", 8],
	["an older container", "b", 8, "c", undefined],
	["a container that gets an unreleased image", "c", 5, "d", undefined],
])("the writes of %s", (_, Image, createdHour, imageId, sinceHour) => {
	const obsolete = [{ Image, Created: at(createdHour) }];
	const update = { key: "web@m1", imageId, obsolete, dataPath: "/data", hasNewImage: true } as unknown as Update;
	expect(findNewerSinceMs(update, releases)).toBe(sinceHour && Date.parse(at(sinceHour)));
});
