import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";

const css = readFileSync(new URL("../../ui/style/colours.css", import.meta.url), "utf8");
const variables = new Map(
	[...css.matchAll(/--([\w-]+): light-dark\((#\w{6}), (#\w{6})\)/g)].map(([, name = "", light = "", dark = ""]) => [
		name,
		{ light, dark },
	]),
);

/** The contrast ratios that WCAG 2.2 requires for text, and for borders and shapes. */
const ofText = 4.5;
const ofShapes = 3;

const states = ["passing", "warning", "critical", "maintenance"];
const pairs: readonly (readonly [front: string, back: string, ratio: number])[] = [
	...["text", "quiet", "accent"].flatMap((front) =>
		["page", "card", "raised", "sunken", "accent-back"].map((back) => [front, back, ofText] as const),
	),
	["on-accent", "accent", ofText],
	["text", "added", ofText],
	["text", "removed", ofText],
	["border", "card", ofShapes],
	["border", "page", ofShapes],
	...states.map((state) => [state, `${state}-back`, ofText] as const),
	...states.map((state) => [state, "accent-back", ofText] as const),
	...states.map((state) => [state, "card", ofText] as const),
	...states.map((state) => [`${state}-bar`, "card", ofShapes] as const),
];

/** Relative luminance, as WCAG defines it. */
function luminance(color: string): number {
	const [red = 0, green = 0, blue = 0] = [1, 3, 5].map((start) => {
		const value = Number.parseInt(color.slice(start, start + 2), 16) / 255;
		return value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4;
	});
	return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

function contrast(front: string, back: string): number {
	const [dark = 0, light = 0] = [luminance(front), luminance(back)].toSorted((a, b) => a - b);
	return (light + 0.05) / (dark + 0.05);
}

describe.each(["light", "dark"] as const)("in %s mode", (mode) => {
	it.each(pairs)("%s can be seen on %s", (front, back, ratio) => {
		const [one = "", other = ""] = [front, back].map((name) => variables.get(name)?.[mode]);
		expect(contrast(one, other)).toBeGreaterThanOrEqual(ratio);
	});
});

it("computes known ratios", () => {
	expect(contrast("#000000", "#ffffff")).toBe(21);
	expect(contrast("#777777", "#ffffff")).toBeCloseTo(4.48, 2);
});
