import { expect, it } from "vitest";
import { worstReason } from "./checks.tsx";

it("gives the reason for a maintenance, even if a check fails", () => {
	const failing = { CheckID: "service:web", Name: "web", Status: "critical", Output: "503 db is gone" } as const;
	const maintenance = { CheckID: "_service_maintenance:web", Name: "", Status: "critical", Notes: "new disk" } as const;
	expect([worstReason([failing, maintenance]), worstReason([failing])]).toEqual(["new disk", "503 db is gone"]);
});
