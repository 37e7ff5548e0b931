import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/fake-clock.ts";
import type { Engine } from "./engine.ts";
import { rescueService } from "./rescue.ts";

const container = (Id: string, Name: string, Status: string) => ({ Id, Name, State: { Status } });
const old = (Status: string) => container("old", "db-1", Status);
const successor = (Name = "0123456789ab_db-1") => container("new", Name, "created");
const replica = () => container("replica", "db-2", "running");

/** Begins a rescue, and returns a log of what it does at which simulated time. */
function rescue(containers: ReturnType<typeof container>[], change: object = {}) {
	const clock = new FakeClock();
	const log: string[] = [];
	const note = (text: string) => log.push(`${clock.monotonicMs()} ${text}`);
	const update = (id: string, fields: object) => Object.assign(containers.find(({ Id }) => Id === id) ?? {}, fields);
	const engine = {
		containers: async ([label]: string[]) => (label === "service=db" ? structuredClone(containers) : []),
		start: async (id: string) => note(`start ${id}`) && update(id, { State: { Status: "running" } }),
		rename: async (id: string, Name: string) => note(`rename ${id} ${Name}`) && update(id, { Name }),
		async stopAndRemove({ Id }: { Id: string }) {
			note(`remove ${Id}`);
			containers = containers.filter((each) => each.Id !== Id);
		},
	};

	const permissions = { mayStartReplaced: true, mayStartSuccessors: true, ...change };
	const recreation = { labels: ["service=db"], replaced: ["old"], graceMs: 10_000, ...permissions };
	void rescueService(recreation, engine as unknown as Engine, clock).then(() => note("end"));
	return { clock, log };
}

it.each([
	[
		"starts the previous container before it removes the new one",
		[old("exited"), successor()],
		{},
		["3000 start old", "3000 remove new", "6200 end"],
	],
	[
		"removes only the container whose name the new one needs",
		[replica(), old("exited"), successor()],
		{ mayStartReplaced: false },
		["3000 remove old", "3000 rename new db-1", "3000 start new", "6200 end"],
	],
	["renames a container that is left alone", [successor()], {}, ["3000 rename new db-1", "3000 start new", "6200 end"]],
	["starts a container that has its final name", [successor("db-1")], {}, ["3000 start new", "6200 end"]],
	["does not start a stopped service that nobody is recreating", [old("exited")], {}, ["3000 end"]],
	["gives up if the previous container never stops", [old("running"), successor()], {}, ["19000 end"]],
])("a rescue %s", async (_, containers, change, expected) => {
	const { clock, log } = rescue(containers, change);
	await clock.advanceAsync(30_000);
	expect(log).toEqual(expected);
});

it("a rescue does not interfere while Compose makes progress", async () => {
	const stopping = old("running");
	const { clock, log } = rescue([stopping, successor()]);

	await clock.advanceAsync(1_900);
	stopping.State.Status = "exited";
	await clock.advanceAsync(30_000);
	expect(log).toEqual(["5000 start old", "5000 remove new", "8200 end"]);
});
