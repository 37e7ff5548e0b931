import { expect, test } from "vitest";
import type { Client } from "../../client/index.ts";
import { describeMissingService } from "./unknown-service.ts";

const clientWith = (filteredByAcls: boolean) =>
	({ catalog: { services: async () => ({ value: { app: [] }, filteredByAcls }) } }) as unknown as Client;

test.each(["shop", "api"])("points to the log and to disco doctor for the unknown service %s", async (name) => {
	expect(await describeMissingService(clientWith(false), name)).toMatch(/docker logs disco.*disco doctor/);
});

test("does not blame the registration of a service that the token may not see", async () => {
	expect(await describeMissingService(clientWith(true), "shop")).not.toContain("docker logs");
});
