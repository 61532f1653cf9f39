Name: assay
Version: @VERSION@
Release: 1
Summary: Verifies and repairs etcd data directories
License: Apache-2.0
AutoReqProv: no

%global __os_install_post %{nil}
%global _build_id_links none

%description
The program assay reads the log, the snapshots and the database that etcd has
left on disk, says what is wrong and what to do, and writes a repaired copy.
The program assayd is a reference implementation of etcd.

%install
cp -a %{staged}/. %{buildroot}

%files
%defattr(-,root,root)
/usr/bin/*
/usr/lib/systemd/system/*
/usr/share/assay
/usr/share/doc/assay
/usr/share/man/man1/*
/usr/share/bash-completion/completions/*
/usr/share/zsh/site-functions/*
/usr/share/fish/vendor_completions.d/*
