import { expect, it } from "vitest";
import type { Container, ExitEvent } from "./container.ts";
import { defersInterruption, hasExitedByItself, keepsNewImage, mayBeDatabase, upgradesDatabase } from "./keep-rule.ts";

const database = { dataPath: "/data", hasNewImage: true, servesVisitors: false, action: "stop-first", service: {} };

it.each([
	[{}, true, true],
	[{ action: "start-first" }, true, false],
	[{ dataPath: undefined }, false, false],
	[{ hasNewImage: false }, false, false],
	[{ servesVisitors: true }, false, false],
	[{ service: { failureAction: "rollback" } }, false, false],
])("a database with %o keeps its new image: %s, and defers an interruption: %s", (change, keeps, defers) => {
	const update = { ...database, ...change } as Parameters<typeof keepsNewImage>[0];
	expect([keepsNewImage(update), defersInterruption(update)]).toEqual([keeps, defers]);
});

it.each([
	[{}, true, true],
	[{ hasNewImage: false }, true, false],
	[{ hasNewImage: false, wasLeftConverting: true }, true, true],
	[{ service: { definition: { depends_on: {} }, failureAction: "pause" } }, true, true],
	[{ dataPath: undefined }, false, false],
	[{ servesVisitors: true }, false, false],
	[{ service: { definition: { depends_on: { db: {} } } } }, false, false],
	[{ service: { definition: {}, failureAction: "rollback" } }, false, false],
])("a service with %j may be a database: %s, and is upgraded as one: %s", (change, isDatabase, isUpgraded) => {
	const update = { ...database, service: { definition: {} }, wasLeftConverting: false, ...change };
	const rules = [mayBeDatabase, upgradesDatabase];
	expect(rules.map((rule) => rule(update as Parameters<typeof rule>[0]))).toEqual([isDatabase, isUpgraded]);
});

const crash = { action: "die", code: 1 } as const;

it.each<[object, number, ExitEvent[], boolean]>([
	[{ Status: "exited" }, 0, [crash], true],
	[{ Status: "restarting" }, 0, [], true],
	[{ Status: "running" }, 1, [crash], true],
	[{ Status: "running" }, 0, [], false],
	[{ Status: "running" }, 0, [crash], false],
	[{ Status: "running" }, 1, [], false],
	[{ Status: "running" }, 1, [{ action: "oom", code: 0 }], false],
	[{ Status: "running" }, 1, [{ action: "die", code: 137 }], false],
	[{ Status: "exited" }, 0, [{ action: "kill", code: 15 }, crash], false],
	[{ Status: "exited", OOMKilled: true }, 0, [], false],
	[{ Status: "exited", ExitCode: 137 }, 0, [], false],
])("%j after %i restarts and %j has exited by itself: %s", (State, RestartCount, events, expected) => {
	expect(hasExitedByItself({ State, RestartCount } as Container, events)).toBe(expected);
});
