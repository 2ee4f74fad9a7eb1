/** IAM, STS and S3 of AWS. */
export { AwsError, awsSigner, type Iam, ignoreMissing, keysOf, type Sts, withIam, withSts } from "./clients.ts";
export { type AwsConnection, DEFAULT_CONNECTION, endpointUrl, isRegion, serviceUrl, stsUrl } from "./connection.ts";
export { SERVER_ID_HEADER, signIdentityRequest } from "./identity-request.ts";
export { bucketUrl, type S3Bucket, type S3Call, S3Client, xmlList, xmlText } from "./s3-client.ts";
