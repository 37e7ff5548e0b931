import { afterEach, test } from "vitest";

/**
 * Compares the lines of a test file's scenarios with a golden file, which `npm run golden` writes. `takeLines` runs
 * after each test, also after one that has failed. Call this at the end of the file, because it adds the last test.
 */
export function pinLines(path: string, takeLines: (testName: string) => Promise<string[]> | string[]): void {
	const lines: string[] = [];

	afterEach(async ({ task }) => {
		lines.push(...(await takeLines(nameOf(task))));
	});

	test("the outcomes match their golden file", async ({ expect }) => {
		await expect(`${lines.join("\n")}\n`).toMatchFileSnapshot(path);
	});
}

export const nameOf = (task: { readonly fullTestName: string }) => task.fullTestName.replaceAll(" > ", ", ");
export const seconds = (ms: number) => `${Math.round(ms / 1_000)} s`;
