<?xml version="1.0"?>
<Assertion xmlns="urn:oasis:names:tc:SAML:2.0:assertion" xmlns:xs="http://www.w3.org/2001/XMLSchema" ID="_rsa" Version="2.0" IssueInstant="2100-01-01T00:00:00Z">
  <Issuer>https://idp.example.org</Issuer>
  <ds:Signature xmlns:ds="http://www.w3.org/2000/09/xmldsig#">
    <ds:SignedInfo>
      <ds:CanonicalizationMethod Algorithm="http://www.w3.org/2001/10/xml-exc-c14n#"/>
      <ds:SignatureMethod Algorithm="http://www.w3.org/2001/04/xmldsig-more#rsa-sha256"/>
      <ds:Reference URI="#_rsa">
        <ds:Transforms>
          <ds:Transform Algorithm="http://www.w3.org/2000/09/xmldsig#enveloped-signature"/>
          <ds:Transform Algorithm="http://www.w3.org/2001/10/xml-exc-c14n#"><InclusiveNamespaces xmlns="http://www.w3.org/2001/10/xml-exc-c14n#" PrefixList="xs"/></ds:Transform>
        </ds:Transforms>
        <ds:DigestMethod Algorithm="http://www.w3.org/2001/04/xmlenc#sha256"/>
        <ds:DigestValue>Oz1Ee28IkPrxIoU/3dXotm9ejHrtmxI7Bo5zbSKZDU8=</ds:DigestValue>
      </ds:Reference>
    </ds:SignedInfo>
    <ds:SignatureValue>qR9cabMXTmO3quZU6KSjQqHFwL4QUr7ZP41LQnyr1/XaUegDjZMdKyI4ECuW1q7z
3IHfs5vL+V9fLVQ4ZtiU4tpHMmFeEFyiiLEbHcjkm93uMpVxby7o3KX4OptBDLDR
sSR+y6vgPAFwPMVhitzZHR4klqlJBFJOumn2vSjllHwaqH+KDZ0zM/FEqYh0YHyu
oAcvDbxidUBdC254o9k3hQf1nx1RZzmRxrz/HRduhDadbPhS8C0v5Mk+gQkIZVP9
9auH3cajeue6NzIkASAuwuxXTYi+pjfsMqTKxhb+Kb9a540a749cf5RZOqcvMIX3
gY/S6Pu/9bfK+o0GaDDJFw==</ds:SignatureValue>
    <ds:KeyInfo><ds:X509Data>
<ds:X509Certificate>MIIC/TCCAeWgAwIBAgIUc9fpYKRWojhMXbYnO9ywnGxYOkQwDQYJKoZIhvcNAQEL
BQAwDjEMMAoGA1UEAwwDaWRwMB4XDTI2MTIyNTExNTcwMVoXDTI3MDEyNDExNTcw
MVowDjEMMAoGA1UEAwwDaWRwMIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKC
AQEAsRyuXtQX4+wag6K5dr3VBHHTbKi0c/xMW2Aaa5mSrJLrhHmofzVuPJxJ/WQ3
+jHVm4jweroXxZX9a9rl6D9EWg1jYP82Un2Z91WmRYNkIss9BnoK3IZm2RoPtmT1
/SMXwAzRuoOAEppimW+qLUvjf5Cv6eNibJYqCpHT/1US04FYrAYIeHu2huLn9w3a
G6v9AYD1zomcxiWzmEtjWs8U6+7kb1scQtmK6O5Hs0x9TwfV+aQB/IxQdJwd6HLe
aueJq3rZjeDZVbzAuaLCP5ca7tyuJhF1Xm0xPNmgPUFRLNd2dyPyHLe/sRQswrRu
JLbKq1ZFUeQVomhnIYaqVpHp9QIDAQABo1MwUTAdBgNVHQ4EFgQUU/Vzzz3GtXkb
V2N7Nw7fBLphzikwHwYDVR0jBBgwFoAUU/Vzzz3GtXkbV2N7Nw7fBLphzikwDwYD
VR0TAQH/BAUwAwEB/zANBgkqhkiG9w0BAQsFAAOCAQEAd7mXgaPVpDCcVGIPwTpV
Pyr5ew166zGWqVOgVJR25GvrrniVzam0UVtkEU/7nw6rdzGqEjcH6WI4QMS6R8hH
HbLdsIg/NeMcqQv56N8x2Qo0i0kxzknNnqZqkZ1BLNmBH45UmB5lqGaGicxo+o9O
fAvRQsQKSWDYXKchgDn95AyQ9+Bowgd4LIjxYxsKo0mws27jc5DRGp+RtnpbYab7
X6W9GqmaG/NjLwtoJBluogCUftupq5yyjJQqqPvTaqwIoEKqEuK/hH8MDTWTz5ob
4Ifkk3TU4K8Lw518CZyJ3ItlKltPIY0Y82ZQU04Ed9GmnI3l0xZ+hGXFYN6LqTBa
OQ==
</ds:X509Certificate>
</ds:X509Data></ds:KeyInfo>
  </ds:Signature>
  <Subject>
    <NameID>demo</NameID>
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
