# Shell functions that deploy the release from Git, as Argo CD does. The file `commits` stands for the repository: each of its
# lines has flags of Helm.

commit() { flock commits.lock echo "$*" >>commits; }

# Applies without a namespace, waits for the hook, and prunes what has the release's label and is not rendered.
sync_release() (
  flock 9
  command helm template strongroom packaging/helm/strongroom -n secrets -f small.json $(cat commits) |
    kubectl apply --server-side --force-conflicts --validate=false --field-manager=sync -o name -f - >applied || exit
  sed -n '/^job.*-keep-/p' applied | xargs -r kubectl -n secrets wait --for=condition=Complete --timeout=5m >/dev/null || exit
  kubectl -n secrets get secrets,configmaps,jobs,deployments,services -l app.kubernetes.io/instance=strongroom -o name |
    { grep -vxFf applied || true; } | xargs -r kubectl -n secrets delete --ignore-not-found
) 9>commits.lock

# The manual's `helm install` and `helm upgrade` become a commit and a sync.
helm() {
  commit $(grep -oE -- ' (--set|-f) \S+' <<<"$*")
  sync_release
}
