import type { RouteOption } from "./option.ts";
import { invalidValue } from "./values.ts";

export const weight: RouteOption<number> = {
	label: "WEIGHT",
	example: "10",
	meaning: "overrides the instance's weight, which is usually 1",
	read(text) {
		if (!/^\d{1,5}$/.test(text)) throw invalidValue("a number from 0 to 99999");
		return Number(text);
	},
	worksWithTcp: true,
};
