"""Reaching a cluster as kubectl does, for the operator and `dra`: `dra_access.connection.connect` is the way in.

The kubeconfig is the named file, else the files in KUBECONFIG, else ~/.kube/config, else the pod's service account.
The operator prefers the service account to ~/.kube/config, but never to a file or context that was named.

Tokens, passwords and client certificates are read again within a minute, and after a 401. An exec plugin runs again
when its answer expires or gets a 401. If it fails, `dra` exits with 2 and a starting operator with 1; a running
operator logs the error and keeps trying. Impersonation, `tls-server-name` and `proxy-url` (http, https or socks5) work
as in kubectl.

The official `kubernetes` package finds a pod's service account. Importing it would add a sixth to a short command, and
its loader of kubeconfigs (read in 37.0.2) does not do what kubectl does:

- It refuses an empty file, and takes the last current context of several files.
- It waits for an exec plugin without limit, ignores `interactiveMode` and `installHint`, runs the plugin in another
  folder, and passes on the path of an authority instead of its content.
- It only logs a plugin's failure, and sends the request without credentials. It never renews a certificate, and writes
  its key to disk.
- For `oidc` it may not verify the issuer's certificate, needs a `client-secret`, which public clients lack, and returns
  the expired token if the issuer's discovery fails.
- It reads a `tokenFile` only once.
"""
