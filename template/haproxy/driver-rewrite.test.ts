import { expect, it } from "vitest";
import { prepare } from "./testing/prepare-driver.ts";

it.each([
	["writes the current servers to its file", "", true],
	["does not overwrite a file that was edited", "# edited\n", false],
])("%s", async (_, edit, hasServers) => {
	const { createDriver, dir, due } = await prepare();
	const driver = createDriver();
	await driver.settled(60_000);
	dir.write("cfg", dir.read("cfg") + edit);

	await expect.poll(() => due).toContain(driver);
	await driver.maintain(/* isStuck */ false, /* isRendered */ true);
	expect(dir.read("cfg").includes("10.0.0.1:1")).toBe(hasServers);
});
