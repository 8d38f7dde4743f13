apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  template:
    spec:
      volumes:
        - name: quorum-probe-no-token
          downwardAPI: {}
