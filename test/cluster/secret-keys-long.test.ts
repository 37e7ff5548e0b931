import { describe } from "vitest";
import { testSecretKeys } from "./secret-keys.ts";

describe("secret keys in a cluster whose keys are rotated", () => testSecretKeys({ rotatesKeys: true }));
