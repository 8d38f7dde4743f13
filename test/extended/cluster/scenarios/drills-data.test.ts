import { DATA_DRILLS } from '../drills/data-incidents.ts';
import { declareDrills } from '../drills/drill.ts';

declareDrills(DATA_DRILLS, 'created', 3);
