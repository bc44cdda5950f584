# Only a voter that has caught up with a quorum serves this read.
- name: Wait until the member votes and serves
  ansible.builtin.command: "{{ etcd_ctl }} --endpoints {{ (etcd_setup.stdout | from_json).clientUrl }} get health --keys-only"
  register: etcd_read
  changed_when: false
  until: etcd_read.rc == 0
  retries: "{{ etcd_retries }}"
  delay: 2
