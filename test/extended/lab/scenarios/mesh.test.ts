import { HAPROXY } from '../harness/mesh.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { defineMeshSuite } from './shared/mesh-suite.ts';

defineMeshSuite({ network: 'mesh', skip: await checkRequirements(NEEDS.mesh), mesh: HAPROXY });
