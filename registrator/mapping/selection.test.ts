import { expect, test } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { inspectResponse } from "../testing/containers.ts";
import { isSelected, parsePattern } from "./selection.ts";

const container = parseContainer(
	inspectResponse({ name: "web-1", image: "registry:5000/team/api:1.2", labels: { tier: "front", internal: "" } }),
);

test.each([
	[[], [], true],
	[["image=*/team/*"], [], true],
	[["image=team/*"], [], false],
	[["image=team/*", "name=web-?"], [], true],
	[["name=web"], [], false],
	[["label=internal"], [], true],
	[["label=tier=fr*"], [], true],
	[["label=tier=back"], [], false],
	[["label=absent"], [], false],
	[[], ["name=web*"], false],
	[["label=tier"], ["image=*:1.?"], false],
	[[], ["image=.*"], true],
	[[], ["name=db", "name=web*"], false],
	[["label=absent=*"], [], false],
])("only %j, exclude %j: %s", (only, exclude, selected) => {
	const patterns = (option: string, texts: readonly string[]) => texts.map((text) => parsePattern(option, text));
	expect(isSelected(container, patterns("only", only), patterns("exclude", exclude))).toBe(selected);
});

test.each(["", "web", "name=", "id=x", "hostname=x"])('"%s" is refused', (text) => {
	expect(() => parsePattern("only", text)).toThrow(`-only: "${text}" is not a valid pattern; use `);
});
