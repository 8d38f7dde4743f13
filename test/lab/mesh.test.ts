import { HAPROXY } from './mesh.ts';
import { defineMeshSuite } from './mesh-suite.ts';
import { checkRequirements, NEEDS } from './requirements.ts';

defineMeshSuite({ network: 'mesh', skip: await checkRequirements(NEEDS.mesh), mesh: HAPROXY });
