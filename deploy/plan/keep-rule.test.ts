import { expect, it } from "vitest";
import type { Container, ExitEvent } from "./container.ts";
import { defersInterruption, hasExitedByItself, keepsNewImage } from "./keep-rule.ts";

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

const crash = { action: "die", code: 1 } as const;

it.each<[object, number, ExitEvent[], boolean]>([
	[{ Status: "exited" }, 0, [crash], true],
	[{ Status: "restarting" }, 0, [], true],
	[{ Status: "running" }, 1, [crash], true],
	[{ Status: "running" }, 0, [], false],
	[{ Status: "running" }, 1, [], false],
	[{ Status: "running" }, 1, [{ action: "die", code: 137 }], false],
	[{ Status: "exited" }, 0, [{ action: "kill", code: 15 }, crash], false],
	[{ Status: "exited", OOMKilled: true }, 0, [], false],
	[{ Status: "exited", ExitCode: 137 }, 0, [], false],
])("%j after %i restarts and %j has exited by itself: %s", (State, RestartCount, events, expected) => {
	expect(hasExitedByItself({ State, RestartCount } as Container, events)).toBe(expected);
});
