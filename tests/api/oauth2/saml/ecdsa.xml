<?xml version="1.0"?>
<Assertion xmlns="urn:oasis:names:tc:SAML:2.0:assertion" xmlns:xs="http://www.w3.org/2001/XMLSchema" ID="_ecdsa" Version="2.0" IssueInstant="2100-01-01T00:00:00Z">
  <Issuer>https://idp.example.org</Issuer>
  <ds:Signature xmlns:ds="http://www.w3.org/2000/09/xmldsig#">
    <ds:SignedInfo>
      <ds:CanonicalizationMethod Algorithm="http://www.w3.org/2001/10/xml-exc-c14n#"/>
      <ds:SignatureMethod Algorithm="http://www.w3.org/2001/04/xmldsig-more#ecdsa-sha256"/>
      <ds:Reference URI="#_ecdsa">
        <ds:Transforms>
          <ds:Transform Algorithm="http://www.w3.org/2000/09/xmldsig#enveloped-signature"/>
          <ds:Transform Algorithm="http://www.w3.org/2001/10/xml-exc-c14n#"><InclusiveNamespaces xmlns="http://www.w3.org/2001/10/xml-exc-c14n#" PrefixList="xs"/></ds:Transform>
        </ds:Transforms>
        <ds:DigestMethod Algorithm="http://www.w3.org/2001/04/xmlenc#sha256"/>
        <ds:DigestValue>svExZ6EawQMxC71RygQODUXIuwLsQaktgfuicnQDfl8=</ds:DigestValue>
      </ds:Reference>
    </ds:SignedInfo>
    <ds:SignatureValue>gCLpdYQ3P+ivj10gY00i5MiKIwfMn918jfpcKKpyp1PBJmaOOwuWwRfmp0qxddEs
44dvcaU4AiexynoeJH4CqA==</ds:SignatureValue>
    <ds:KeyInfo><ds:X509Data>
<ds:X509Certificate>MIIBcTCCARegAwIBAgIUKBqTNAe11XBdJF1sqUpmlvE9IQYwCgYIKoZIzj0EAwIw
DjEMMAoGA1UEAwwDaWRwMB4XDTI2MTIyNTExNTcwMVoXDTI3MDEyNDExNTcwMVow
DjEMMAoGA1UEAwwDaWRwMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEA6GfqA7X
lUSXPcgU00X5kfneddOXudF30m0GaF7v0on5VCXvPJinpXxCe8tyuyrWViawGOE/
c+JD1LiTa0mAZ6NTMFEwHQYDVR0OBBYEFGwRtbSd7rDj4dnG2WYBqk4a7d5GMB8G
A1UdIwQYMBaAFGwRtbSd7rDj4dnG2WYBqk4a7d5GMA8GA1UdEwEB/wQFMAMBAf8w
CgYIKoZIzj0EAwIDSAAwRQIgK3sxypqt8tZk/MpOuTsHZsdsf0nmzd4mXDDd0+45
RbECIQCllSUARJYOPq/9/Gu2yk2XOjn3zfilnwDpAkuTfHNTfA==
</ds:X509Certificate>
</ds:X509Data></ds:KeyInfo>
  </ds:Signature>
  <Subject>
    <NameID>demo.other</NameID>
    <SubjectConfirmation Method="urn:oasis:names:tc:SAML:2.0:cm:bearer">
      <SubjectConfirmationData Recipient="https://am.example.com:8443/am/oauth2/realms/root/realms/alpha/access_token" NotOnOrAfter="2100-01-01T00:05:00Z"/>
    </SubjectConfirmation>
  </Subject>
  <Conditions NotBefore="2100-01-01T00:00:00Z"><AudienceRestriction><Audience>https://am.example.com:8443/am/oauth2/realms/root/realms/alpha</Audience></AudienceRestriction></Conditions>
  <AttributeStatement xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
    <Attribute Name="uid"><AttributeValue xsi:type="xs:string">babs</AttributeValue></Attribute>
    <Attribute Name="consent"><AttributeValue>read</AttributeValue><AttributeValue>Zo&#xEB; &amp; more</AttributeValue></Attribute>
  </AttributeStatement>
</Assertion>
