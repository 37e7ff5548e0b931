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

const publicFile = (destination: string, previous: string) => ({
	destination,
	previous: Buffer.from(previous),
	worldReadable: true,
});

it("never shows the text of a private file under the name of a public one", () => {
	const texts = [
		{ destination: "/etc/secret", text: "password\n" },
		{ destination: "/etc/site", text: "new\n" },
	];
	const shown = publicChange([publicFile("/etc/site", "old\n"), publicFile("/etc/other", "old\n")], texts)();
	expect(shown).toContain("-old\n+new\n--- /etc/other");
	expect(shown).not.toContain("password");
});

it("shows nothing for a file of which only the owner or mode has changed", () => {
	const texts = [{ destination: "/etc/site", text: "same\n" }];
	expect(publicChange([publicFile("/etc/site", "same\n")], texts)()).toBe("");
});

it("shows about 100 lines of a file, and at most 16,000 characters", () => {
	const show = (text: string) => publicChange([publicFile("/etc/site", "")], [{ destination: "/etc/site", text }])();
	expect(show("line\n".repeat(500)).split("\n").length).toBeOneOf([100, 101, 102, 103]);
	expect(show(`${"x".repeat(190)}\n`.repeat(95))).toHaveLength(16_000);
});
