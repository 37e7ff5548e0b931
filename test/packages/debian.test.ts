import { testDebianPackage } from "./debian.ts";

testDebianPackage({ isCompressed: false });
