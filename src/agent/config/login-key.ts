import { UsageError } from '../../common/input/usage-error.ts';
import {
  createListOptionType,
  type OptionValueType,
  parseSecretName,
} from '../../common/input/values.ts';
import { LOGIN_PARTS, type LoginKey } from '../../common/model/login-key.ts';

/** Kubernetes rejects a pod that projects the key `.` or one that starts with `..`. */
const LOGIN_KEY = /^([\w.]+)=([a-z0-9.-]+)\/(?!\.\.|\.$)([\w.-]{1,253})$/;

/** The error does not repeat the text, because the user may have passed the password itself. */
function parseLoginKey(text: string): LoginKey {
  const [, part, name = '', key = ''] = LOGIN_KEY.exec(text) ?? [];
  const file = LOGIN_PARTS.find((one) => one === part);
  if (file !== undefined) return { file, name: parseSecretName(name), key };
  throw new UsageError(
    `each entry must be PART=SECRET/KEY, such as password=db/admin-password; the parts are ${LOGIN_PARTS.join(', ')}`,
  );
}

export const loginKeysOptionType: OptionValueType<readonly LoginKey[]> = createListOptionType(
  parseLoginKey,
  ({ file }) => file,
);
