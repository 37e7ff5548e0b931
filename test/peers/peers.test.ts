import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { isolated } from "../support/isolated.ts";

const options = { timeout: checksTimeoutMs };
const passes = (name: string, passed: number) => expectChecks({ passed }, isolated("bash", `test/peers/${name}.sh`));

it("Vault keeps its data and its lock in disco", options, () => passes("vault", 10));
it("Nomad runs a job with workload identities", options, () => passes("nomad", 9));
it("Traefik follows the catalog and keys", options, () => passes("traefik", 5));
it("Patroni fails over", options, () => passes("patroni", 6));
