import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { ContainerTimes } from "./container-times.ts";

it("measures from the event until the service is written, and forgets the event then", () => {
	const clock = new FakeClock();
	const times = new ContainerTimes(clock);

	const write = (isRemoval = false) => {
		const written = times.beginWrite({ id: "h:web:80", name: "web" }, isRemoval);
		clock.advance(4);
		written();
	};

	times.recordEvent("c1");
	clock.advance(10);
	times.recordInspection("c1", ["h:web:80"]);
	write();
	write();
	times.recordEvent("c1");
	clock.advance(1);
	write(true);

	expect(
		times.log.changes.map(({ Steps }) => Steps.map(({ Name, StartUs, EndUs }) => [Name, EndUs - StartUs])),
	).toEqual([
		[
			["event", 10_000],
			["register", 4_000],
		],
		[["register", 4_000]],
		[
			["event", 1_000],
			["register", 4_000],
		],
	]);

	for (let count = 0; count < 200; count++) write();
	expect(times.log.changes).toHaveLength(100);
});

it("does not name an event as the cause of a much later write, unless writes failed since then", () => {
	const clock = new FakeClock();
	const times = new ContainerTimes(clock);
	const write = () => times.beginWrite({ id: "h:web:80", name: "web" }, false);
	const stepsOf = () => times.log.changes.at(-1)?.Steps.map(({ Name }) => Name);
	times.recordEvent("c1");
	times.recordInspection("c1", ["h:web:80"]);
	write();
	clock.advance(60_000);
	write()();

	expect(stepsOf()).toEqual(["event", "register"]);
	times.recordEvent("c1");
	clock.advance(60_000);
	write()();
	expect(stepsOf()).toEqual(["register"]);
});

it("still measures after many containers have ended", () => {
	const times = new ContainerTimes(new FakeClock());
	for (let count = 0; count <= 10_000; count++) times.recordEvent(`ended-${count}`);
	times.recordEvent("c1");
	times.recordInspection("c1", ["h:web:80"]);
	times.beginWrite({ id: "h:web:80", name: "web" }, false)();
	expect(times.log.changes.at(-1)?.Steps).toHaveLength(2);
});

it("forgets the event of a removed container, but still measures the removal of its service", () => {
	const times = new ContainerTimes(new FakeClock());
	times.recordInspection("c1", ["h:web:80"]);
	times.recordEvent("c1");
	times.forget("c1");

	times.recordInspection("c1", ["h:api:80"]);
	for (const name of ["web", "api"]) times.beginWrite({ id: `h:${name}:80`, name }, true)();
	expect(times.log.changes.map(({ Steps }) => Steps[0]?.Name)).toEqual(["event", "register"]);
});
