import { expect, it } from "vitest";
import * as texts from "./matched-texts.ts";

it("keeps the texts that released versions send and store", () => {
	expect({ ...texts }).toMatchObject({
		olderServersText: "the servers run Consul or an older disco",
		notSecureClusterText: "this cluster was not created with disco cluster init",
		deploySessionPrefix: "disco deploy ",
		balancerSessionSuffix: " of disco's balancers",
	});
});
