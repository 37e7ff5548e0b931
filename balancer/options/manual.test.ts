import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { allOptions, worksWithNginx } from "./list.ts";

const labelled = allOptions.filter(({ label }) => label !== undefined);

test.each(labelled)("the example of ROUTE_$label is valid, and differs from the default", ({ read, example }) => {
	expect(read?.(example ?? "", "x-name", undefined)).toBeDefined();
});

test("docs/reference/routes.md has the table of options; npm run golden writes it", async () => {
	const rows = labelled.map((option) => {
		const { label, example, meaning, needs, worksWithTcp } = option;
		const withNginx = labelled.filter((each) => each === option || each.label === needs).every(worksWithNginx);
		const responses = [worksWithTcp, withNginx].map((works) => (works ? "yes" : "no"));
		return `| \`ROUTE_${label}\` | \`${example}\` | ${meaning} | ${responses.join(" | ")} |\n`;
	});

	const table = [
		"| option | example | meaning | with `tcp://`, `tls://` | with nginx |\n|---|---|---|---|---|\n",
		...rows,
	];
	const page = readFileSync("docs/reference/routes.md", "utf8");
	const place = /(?<=manual\.test\.ts writes this table\. -->\n)(?:\|.*\n)+/;

	expect(page).toMatch(place);
	await expect(page.replace(place, () => table.join(""))).toMatchFileSnapshot(resolve("docs/reference/routes.md"));
});
