# All start together, because none of them is ready without a quorum.
- name: Start the members that have run before
  ansible.builtin.systemd:
    name: etcd
    state: started
    no_block: true
  when: etcd_stage.stdout == 'running'

# Without a token, this command can neither create nor join a cluster.
- name: Confirm that the machine is the member that the inventory describes
  ansible.builtin.command:
    argv: "{{ ['etcd', 'join', '--if-needed'] + etcd_member_flags }}"
  register: etcd_setup
  changed_when: false
  failed_when: etcd_setup.rc not in [0, 3]
  until: etcd_setup.rc in [0, 3]
  retries: 5
  delay: 2

- ansible.builtin.import_tasks: start.yml

- name: Check that all members are in one cluster
  ansible.builtin.fail:
    msg: "{{ inventory_hostname }} and {{ etcd_inviter }} are members of different clusters. Correct the inventory."
  when: (etcd_read.stdout | from_json).header.cluster_id != (hostvars[etcd_inviter].etcd_read.stdout | from_json).header.cluster_id

- name: Withdraw the invitations that an interrupted run has left
  ansible.builtin.command: "{{ etcd_ctl }} invitation withdraw {{ item | quote }}"
  loop: "{{ groups.etcd | difference(etcd_members) }}"
  when: inventory_hostname == etcd_inviter
  register: etcd_withdrawal
  changed_when: etcd_withdrawal.rc == 0 and (etcd_withdrawal.stdout | from_json).changed
