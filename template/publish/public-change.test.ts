import { expect, it } from "vitest";
import { publicChange } from "./public-change.ts";

it("shows the changes of files that everyone can read", () => {
	const previous = Buffer.from("a\nb\n");
	const changed = [
		{ destination: "/etc/site", previous, worldReadable: true },
		{ destination: "/etc/secret", previous, worldReadable: false },
		{ destination: "/etc/new", previous: undefined, worldReadable: true },
	];
	const texts = changed.map(({ destination }) => ({ destination, text: "a\nc\n" }));
	const shown = publicChange(changed, texts)();
	expect(shown).toContain("--- /etc/site\n+++ /etc/site\n@@ -1,2 +1,2 @@\n a\n-b\n+c");
	expect(shown).toContain("+++ /etc/new\n");
	expect(shown).not.toContain("/etc/secret");
});
