import type { Access } from '../../access';
import { showName } from '../../bytes';
import { EditDialog } from './EditDialog';
import { NewRole, RoleForms } from './RoleForms';
import { NewUser, UserForms } from './UserForms';
import { type Subject, setSubject } from './typed';

interface Props {
  access: Access;
  subject: Subject;
  onChange: () => void;
}

export function AccessEditor({ access, subject: { kind, name }, onChange }: Props) {
  const [New, Forms] = kind === 'user' ? [NewUser, UserForms] : [NewRole, RoleForms];
  const close = () => setSubject(null);
  return (
    <EditDialog title={name === undefined ? `New ${kind}` : `The ${kind} ${showName(name)}`} onChange={onChange} onClose={close}>
      {(propose) =>
        name === undefined ? (
          <New propose={propose} onAdded={(added) => setSubject({ kind, name: added })} />
        ) : (
          <Forms access={access} name={name} propose={propose} onDeleted={close} />
        )
      }
    </EditDialog>
  );
}
