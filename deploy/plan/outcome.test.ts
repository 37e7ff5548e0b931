import { expect, it } from "vitest";
import { decideOutcome, type Ending } from "./outcome.ts";

const down = [{ route: "shop.test", reason: "GET / returns 500" }];
const choices = {
	command: ["deploy", "rollback"],
	course: ["completed", "reverted", "paused", "halted"],
	toleratedFailure: [undefined, "web-1 exited"],
	outages: [undefined, [], down],
	alsoDown: [undefined, [], [{ route: "blog.test", reason: "it has no instance" }]],
	touched: [[], ["web"]],
	forwardOnly: [[], ["db"]],
	unfinished: [[], ...["image", "settings", "none"].map((wayBack) => [{ name: "db", wayBack, images: ["db:2"] }])],
};
const endings = Object.entries(choices).reduce<object[]>(
	(all, [name, values]) => all.flatMap((ending) => values.map((value) => ({ ...ending, [name]: value }))),
	[
		{
			copies: [],
			duration: "3 s",
			hasRoutes: true,
			notes: [],
			restored: "the previous version is serving",
			wasDownBefore: false,
			selectionFlags: "-H m1",
		},
	],
) as Ending[];

it("every last line says whether the routes work, and every failure says what to do", () => {
	for (const ending of endings) {
		const { outcome, text } = decideOutcome(ending);

		expect(text.includes("No route is down."), text).toBe(
			ending.outages?.length === 0 && ending.alsoDown?.length === 0,
		);
		expect(text.includes("shop.test is down"), text).toBe(ending.outages === down);
		expect(text.includes("is unknown"), text).toBe(
			ending.outages === undefined || (ending.outages.length === 0 && ending.alsoDown === undefined),
		);
		expect(text.includes("blog.test is down"), text).toBe(
			ending.outages !== undefined && ending.alsoDown?.length === 1,
		);
		if (outcome === "failed") expect(text).toMatch(/: disco (?:deploy|rollback) -H m1|Fix the cause/);
		else expect(ending.outages).toEqual([]);
	}
});

it("the last line of a project without routes says nothing about routes", () => {
	for (const ending of endings.filter(({ outages }) => outages !== down))
		expect(decideOutcome({ ...ending, hasRoutes: false }).text).not.toMatch(/route|is down/i);
});

it("no last line leads a database back to its older image", () => {
	const isKept = ({ course, forwardOnly, unfinished }: Ending) =>
		course === "reverted" && forwardOnly.length > 0 && unfinished.length > 0;

	for (const ending of endings.filter(isKept))
		expect(decideOutcome(ending).text).not.toMatch(/disco rollback|previous Compose file/);
});

it("the last line shows the ways out for a service that only looks like a database", () => {
	const failure = { ...endings[0], course: "reverted", outages: [], touched: ["db"] } as Ending;
	const unfinished = [{ name: "db", wayBack: "image", images: ["db:2"], mayBeConverting: true }] as const;

	const { text } = decideOutcome({ ...failure, unfinished, forwardOnly: ["db"] });
	expect(text).toMatch(/read its log.* docker compose stop db\b.* not a database needs failure_action: rollback\./);
	expect(decideOutcome({ ...failure, unfinished }).text).not.toMatch(/compose stop|failure_action/);
});

it.each([
	[{ volumes: ["disco-copy_1"], isKept: false }, /the newer web has written .* in the volume disco-copy_1\./],
	[{ volumes: [], failure: "it is full", isKept: false }, /were not copied, because it is full\. Your files/],
	[{ volumes: [], failure: "it is full", isKept: true }, /because it is full\. That version stays/],
])("the last line says what has become of a newer version's files: %j", (copies, sentence) => {
	const rolledBack = { ...endings[0], course: "reverted", outages: [], touched: ["web"] } as Ending;

	expect(decideOutcome({ ...rolledBack, copies: [{ ...copies, name: "web" }] }).text).toMatch(sentence);
	expect(decideOutcome(rolledBack).text).not.toContain("written");
});

it("a rollback never ends with Deployed", () => {
	for (const ending of endings.filter(({ command }) => command === "rollback"))
		expect(decideOutcome(ending).text).not.toContain("Deployed");
});
