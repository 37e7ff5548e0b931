import { expect, it } from "vitest";
import { isHarmlessOption } from "../../protocol/routes/protection.ts";
import { allOptions } from "./list.ts";

it("templates without routes treat exactly the options that refuse something as a protection", () => {
	const labelled = allOptions.filter(({ label }) => label !== undefined);
	const harmless = labelled.filter(({ label = "" }) => isHarmlessOption(label.replace("*", "X")));

	expect(harmless).toEqual(labelled.filter(({ rejects }) => rejects === undefined));
});
