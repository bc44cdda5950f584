# The apt module does not repair an installation that was interrupted.
- name: Install the .deb
  ansible.builtin.shell: |
    dpkg --configure --pending
    apt-get install --yes --reinstall --allow-downgrades -o DPkg::Lock::Timeout=300 {{ etcd_package_copy }}
  environment:
    DEBIAN_FRONTEND: noninteractive
  when: etcd_pending.stdout == 'install' and etcd_package.endswith('.deb')

- name: Install the RPM
  ansible.builtin.dnf:
    name: "{{ etcd_package_copy }}"
    allow_downgrade: true
    disable_gpg_check: true # The release signs its SHA256SUMS, not each package.
  when: etcd_pending.stdout == 'install' and etcd_package.endswith('.rpm')
