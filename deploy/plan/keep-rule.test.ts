import { expect, it } from "vitest";
import type { Container, ExitEvent } from "./container.ts";
import {
	hasExitedByItself,
	keepsWrittenData,
	mayConvertData,
	mayKeepNewImage,
	startsNewImageOnData,
} from "./keep-rule.ts";
import type { Update } from "./plan.ts";

const database = {
	dataPath: "/data",
	hasNewImage: true,
	servesVisitors: false,
	wasLeftConverting: false,
	containers: [{}],
	service: {},
};

it.each([
	[{}, true, true],
	[{ service: { definition: { depends_on: { prepare: {} } }, failureAction: "pause" } }, true, true],
	[{ hasNewImage: false }, true, false],
	[{ dataPath: undefined }, false, false],
	[{ servesVisitors: true }, false, false],
	[{ service: { failureAction: "rollback" } }, false, false],
])("a service with %j keeps written data: %s, and may keep its new image: %s", (change, keepsData, keepsImage) => {
	const update = { ...database, ...change } as unknown as Update;
	expect([keepsWrittenData(update), mayKeepNewImage(update)]).toEqual([keepsData, keepsImage]);
});

it.each([
	[{}, true, true],
	[{ servesVisitors: true }, true, true],
	[{ hasNewImage: false }, false, false],
	[{ hasNewImage: false, wasLeftConverting: true }, false, true],
	[{ hasNewImage: false, containers: [] }, false, true],
	[{ dataPath: undefined }, false, false],
])(
	"a service with %j replaces the image on its data: %s, and may start a new one there: %s",
	(change, replaces, starts) => {
		const update = { ...database, ...change } as unknown as Update;
		expect([mayConvertData(update), startsNewImageOnData(update)]).toEqual([replaces, starts]);
	},
);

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
