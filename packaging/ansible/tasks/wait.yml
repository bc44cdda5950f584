# Only a voter that has caught up with a quorum serves the first read. A standby never votes, and is the only learner that can be healthy.
- name: Wait until the member serves as a voter or as a standby
  ansible.builtin.shell: |
    {{ etcd_ctl_here }} get health --keys-only && exit
    {{ etcd_ctl_here }} endpoint health >&2 && {{ etcd_ctl_here }} get health --keys-only --consistency=s
  vars:
    etcd_ctl_here: "{{ etcd_ctl }} --endpoints {{ (etcd_setup.stdout | from_json).clientUrl | quote }}"
  register: etcd_read
  changed_when: false
  until: etcd_read.rc == 0
  retries: "{{ etcd_retries }}"
  delay: 2
